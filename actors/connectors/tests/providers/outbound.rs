//! Reaching a provider through a proxy, and with an authority that the program does not know.

use std::{
    io::{BufRead, BufReader, Write},
    net::{Ipv4Addr, TcpListener},
    sync::Arc,
    thread,
};

use agora_connectors::{OutboundClient, ProviderError, ProviderUrls, TargetClient, TargetRules, connect};
use agora_domain::order::PaymentMethod;
use agora_fake_providers::{Brand, FakeProvider};
use rustls::{ServerConfig, ServerConnection, StreamOwned, crypto::ring, pki_types::PrivateKeyDer};

use crate::setup::{NOW_MS, changed_keys};

async fn check_keys(fake: &FakeProvider, base_url: String, client: OutboundClient) -> Result<(), ProviderError> {
    let urls = ProviderUrls { base_url, client, ..ProviderUrls::default() };
    connect(PaymentMethod::Stripe, &changed_keys(fake, []), urls).unwrap().check_keys(NOW_MS).await
}

#[tokio::test]
async fn calls_go_through_the_configured_proxy() {
    // A fake also answers a request in the form that a proxy receives.
    let [provider, proxy] = [Brand::Stripe; 2].map(FakeProvider::start);
    let client = OutboundClient::new(&proxy.url(), Vec::new()).unwrap();
    assert_eq!(check_keys(&provider, provider.url(), client).await, Ok(()));
    assert_eq!([provider.requests(), proxy.requests()], [0, 4]);
}

#[tokio::test]
#[allow(deprecated, reason = "ring has no post-quantum key exchange")]
async fn further_authority_is_trusted_only_if_it_is_configured() {
    let own = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
    let (certificate, key) = (own.cert.der().clone(), PrivateKeyDer::Pkcs8(own.signing_key.serialize_der().into()));
    let builder = ServerConfig::builder_with_provider(Arc::new(ring::default_provider()));
    let builder = builder.with_safe_default_protocol_versions().unwrap().with_no_client_auth();
    let config = Arc::new(builder.with_single_cert(vec![certificate.clone()], key).unwrap());
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
    let url = format!("https://{}", listener.local_addr().unwrap());
    thread::spawn(move || {
        for socket in listener.incoming().take(3) {
            let mut stream = StreamOwned::new(ServerConnection::new(config.clone()).unwrap(), socket.unwrap());
            if BufReader::new(&mut stream).lines().map_while(Result::ok).any(|line| line.is_empty()) {
                let body = r#"{"data":[],"has_more":false}"#;
                write!(stream, "HTTP/1.1 200 OK\r\ncontent-length: {}\r\n\r\n{body}", body.len()).unwrap();
            }
        }
    });
    let fake = FakeProvider::start(Brand::Stripe);
    let refused = check_keys(&fake, url.clone(), OutboundClient::default()).await;
    assert!(matches!(&refused, Err(ProviderError::Unavailable(text)) if text.contains("certificate")), "{refused:?}");
    let trusting = OutboundClient::new("", vec![certificate]).unwrap();
    let receivers = TargetClient::outbound(TargetRules { private_networks: true, section: "webhooks" }, &trusting);
    assert_eq!(receivers.post(&url).await.unwrap().send().await.unwrap().status(), 200);
    assert_eq!(check_keys(&fake, url, trusting).await, Ok(()));
}

//! What buyers see of a product that was imported from another shop.

use agora_api_base::config::ApiConfig;
use agora_media::download::DownloadRules;
use axum::Router;
use image::ImageFormat;

use super::{contains, open, page};
use crate::tests::{
    Bench,
    samples::{encoded, two_colours},
};

#[tokio::test(flavor = "multi_thread")]
async fn shopifys_alt_text_describes_the_picture_on_the_product_page() {
    let picture = encoded(two_colours(30, 20), ImageFormat::Png);
    let shown = axum::routing::get(move || std::future::ready(picture.clone()));
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = listener.local_addr().unwrap().port();
    tokio::spawn(async move { axum::serve(listener, Router::new().route("/tea.png", shown)).await });
    let downloads = DownloadRules { ports: vec![port], private_networks: true };
    let media = crate::MediaConfig { downloads, ..crate::MediaConfig::default() };
    let bench = Bench::with(ApiConfig { media, ..ApiConfig::default() }).await;

    let file = format!(
        "Handle,Title,Status,Variant SKU,Variant Price,Image Src,Image Alt Text\n\
         tea,Tea,active,T-1,9.90,http://127.0.0.1:{port}/tea.png,Leaves in a bowl\n"
    );
    bench.import("?currency=CNY&pictures=true", file).await;
    contains(&page(&open(&bench, "/p/tea").await, 200), &["alt=\"Leaves in a bowl\""]);
}

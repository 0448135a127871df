//! The way to an object store: directly, or through `outbound.proxy` if that fails.
//!
//! A store in the shop's own network is often unreachable for the proxy, and its address does not show
//! that. Only HTTPS takes the proxy, so that an error page of the proxy is not taken for the store's.

use std::sync::atomic::{AtomicBool, Ordering};

use agora_connectors::root_cause;
use futures_util::future::{BoxFuture, FutureExt};
use http::StatusCode;
use object_store::{
    ClientOptions,
    client::{HttpClient, HttpConnector, HttpError, HttpErrorKind, HttpRequest, HttpResponse, HttpService},
};

/// Makes the library use the clients of `agora_connectors`.
#[derive(Clone, Debug)]
pub struct StoreRoutes {
    pub direct: HttpClient,
    pub proxied: Option<HttpClient>,
}

impl StoreRoutes {
    pub fn direct(client: reqwest::Client) -> Self {
        Self { direct: HttpClient::new(client), proxied: None }
    }
}

impl HttpConnector for StoreRoutes {
    /// The store and the source of its credentials each get their own choice.
    fn connect(&self, _options: &ClientOptions) -> object_store::Result<HttpClient> {
        Ok(HttpClient::new(RouteChoice { routes: self.clone(), has_proxy_worked: AtomicBool::new(false) }))
    }
}

#[derive(Debug)]
struct RouteChoice {
    routes: StoreRoutes,
    has_proxy_worked: AtomicBool,
}

impl RouteChoice {
    async fn send(&self, request: HttpRequest) -> Result<HttpResponse, HttpError> {
        let is_https = request.uri().scheme_str() == Some("https");
        let Some(proxied) = self.routes.proxied.as_ref().filter(|_| is_https) else {
            return self.routes.direct.execute(request).await;
        };

        let mut direct_failure = String::new();
        if !self.has_proxy_worked.load(Ordering::Relaxed) {
            match self.routes.direct.execute(request.clone()).await {
                Err(error) if matches!(error.kind(), HttpErrorKind::Connect | HttpErrorKind::Timeout) => {
                    direct_failure = format!("directly: {}; ", root_cause(&error));
                }
                result => return result,
            }
        }

        // After a failure, the library's retry begins with the direct way again.
        let result = proxied.execute(request).await;
        let status = result.as_ref().map(HttpResponse::status);
        let has_worked = status.is_ok_and(|status| status.is_success() || status == StatusCode::NOT_FOUND);
        self.has_proxy_worked.store(has_worked, Ordering::Relaxed);

        result.map_err(|error| {
            let causes = format!("{direct_failure}through outbound.proxy: {}", root_cause(&error));
            HttpError::new_boxed(error.kind(), causes.into())
        })
    }
}

impl HttpService for RouteChoice {
    fn call<'own, 'call>(&'own self, request: HttpRequest) -> BoxFuture<'call, Result<HttpResponse, HttpError>>
    where
        'own: 'call,
    {
        self.send(request).boxed()
    }
}

#[cfg(test)]
mod tests {
    use object_store::client::HttpRequestBody;

    use super::*;

    /// Responds with the status in the request's header of this name. 0 is a refused connection.
    #[derive(Debug)]
    struct ScriptedRoute(&'static str);

    impl HttpService for ScriptedRoute {
        fn call<'own, 'call>(&'own self, request: HttpRequest) -> BoxFuture<'call, Result<HttpResponse, HttpError>>
        where
            'own: 'call,
        {
            let response = http::Response::builder().status(request.headers()[self.0].as_bytes());
            let response = response.body(String::new().into());
            async { response.map_err(|error| HttpError::new(HttpErrorKind::Connect, error)) }.boxed()
        }
    }

    #[tokio::test]
    async fn the_proxy_is_taken_only_for_https_that_fails_directly_and_only_while_it_works() {
        let [direct, proxied] = ["direct", "proxy"].map(|name| HttpClient::new(ScriptedRoute(name)));
        let client = StoreRoutes { direct, proxied: Some(proxied) }.connect(&ClientOptions::new()).unwrap();
        let send = async |scheme: &str, direct: u16, proxy: u16| {
            let request = http::Request::get(format!("{scheme}://localhost/"));
            let request = request.header("direct", direct).header("proxy", proxy).body(HttpRequestBody::empty());
            client.execute(request.unwrap()).await.ok().map(|response| response.status().as_u16())
        };

        assert_eq!(send("https", 503, 201).await, Some(503));
        assert_eq!(send("http", 0, 201).await, None);
        for refusal in [0, 403] {
            assert_eq!(send("https", 0, 201).await, Some(201));
            assert_eq!(send("https", 200, 201).await, Some(201));
            send("https", 200, refusal).await;
            assert_eq!(send("https", 200, 201).await, Some(200));
        }
    }
}

//! A cluster in which an app takes the place of the mock provider.
//!
//! The app treats each amount as the mock does, and requests and responses get the other name here.
//! So workloads and checkers are the same for both. Besides, the app loses some of its answers.

use std::{
    collections::BTreeSet,
    net::Ipv4Addr,
    sync::{Arc, Mutex, Weak},
    time::Duration,
};

use agora_fake_providers::{Callback, FakeApp};
use agora_history::{Micros, NodeId};
use agora_scenario::cluster::{Act, BoxFuture, Cluster, HttpRequest, HttpResponse, SendError};
use bytes::Bytes;
use serde_json::{Value, json};
use tokio::{runtime::Handle, time::sleep};

use crate::receivers::create_first;

/// An app has other scenes than the mock.
const IN_REQUESTS: [(&str, &str); 3] = [("\"mock\"", "\"app_1\""), ("\"APP\"", "\"PAGE\""), ("\"CARD\"", "\"H5\"")];
/// The mock's callbacks have the trace id 0, because no client of the history sends them.
pub const IN_RESPONSES: [(&str, &str); 2] =
    [("app_1\"", "mock\""), (CALLBACK_TRACE, "00000000000000000000000000000000")];
const CALLBACK_TRACE: &str = "ca11bac0ca11bac0ca11bac0ca11bac0";
const CALLS_PER_LOST_ANSWER: u32 = 25;
/// Maximum number of times that one callback is sent.
const DELIVERIES_MAX: usize = 600;
const DELIVERY_PAUSE: Duration = Duration::from_millis(500);
const DELIVERY_TIMEOUT: Duration = Duration::from_secs(5);

pub struct WithPaymentApp {
    cluster: Weak<dyn Cluster>,
    app: FakeApp,
    /// The numbers of the payments that the app has collected.
    paid: Mutex<BTreeSet<String>>,
}

impl WithPaymentApp {
    /// The app listens on an address of this machine. Its callbacks do not keep the cluster alive.
    ///
    /// # Errors
    /// The app or its method is not created in time.
    pub async fn start(cluster: Arc<dyn Cluster>, host: Ipv4Addr) -> Result<Arc<dyn Cluster>, String> {
        let app = FakeApp::start_on(host);
        let new = json!({"name": "Pay", "url": app.url(), "capabilities": ["PAYMENTS"]});
        let created = create_first(&*cluster, "/apps", &new).await?;
        app.set_secret(created["secret"].as_str().ok_or("the app has no secret")?);
        create_first(&*cluster, "/payment-methods", &json!({"label": "Pay", "app_id": created["id"]})).await?;

        let whole = Arc::new(Self { cluster: Arc::downgrade(&cluster), app, paid: Mutex::default() });
        for call in ["payment.create", "payment.query", "payment.close", "refund.create", "refund.query"] {
            let weak = Arc::downgrade(&whole);
            let runtime = Handle::current();
            let mut calls = 0_u32;
            whole.app.answer(call, move |data| {
                let Some(whole) = weak.upgrade() else { return (503, Value::Null) };
                let _entered = runtime.enter();
                let answer = if call.starts_with("refund") { refund(data) } else { whole.payment(call, data) };

                calls += 1;
                if calls.is_multiple_of(CALLS_PER_LOST_ANSWER) { (502, Value::Null) } else { (200, answer) }
            });
        }
        Ok(whole)
    }

    fn payment(self: &Arc<Self>, call: &str, data: &Value) -> Value {
        let pay_no = data["pay_no"].as_str().unwrap_or_default();
        let is_closing = call == "payment.close";
        let open = json!({"status": "OPEN", "qr_code": pay_no});
        let mut paid = self.paid.lock().expect("no thread has panicked");
        let mut amount = data["amount"].clone();
        let digits = last_digits(data);
        match digits {
            1 => return json!({"status": if is_closing { "CLOSED" } else { "FAILED" }}),
            3 if !is_closing && !paid.contains(pay_no) => return open,
            7 => amount["amount"] = 1.into(),
            8 => amount["currency"] = "USD".into(),
            _ => {}
        }

        if paid.insert(pay_no.to_owned()) && digits != 6 {
            for _ in 0..if digits == 4 { 5 } else { 1 } {
                tokio::spawn(call_back(Arc::downgrade(self), json!({"pay_no": pay_no})));
            }
        }
        if call == "payment.create" {
            open
        } else {
            json!({"status": "PAID", "transaction_id": pay_no, "amount": amount})
        }
    }

    fn inner(&self) -> Arc<dyn Cluster> {
        self.cluster.upgrade().expect("the cluster outlives its run")
    }
}

fn last_digits(payment: &Value) -> i64 {
    payment["amount"]["amount"].as_i64().unwrap_or_default() % 100
}

fn refund(data: &Value) -> Value {
    let is_first = data["refund_no"].as_str().is_some_and(|number| number.ends_with("R0"));
    let status = match last_digits(&data["payment"]) {
        10 if is_first => "FAILED",
        11 => "ABNORMAL",
        _ => "SUCCEEDED",
    };
    json!({"status": status, "amount": data["amount"]})
}

/// Tries one node after the other, until one accepts the payment or rejects its amount.
async fn call_back(weak: Weak<WithPaymentApp>, news: Value) {
    for turn in 0..DELIVERIES_MAX {
        let Some(Callback { mut headers, body }) = weak.upgrade().map(|whole| whole.app.callback(&news)) else {
            return;
        };
        let Some(cluster) = weak.upgrade().and_then(|whole| whole.cluster.upgrade()) else { return };
        headers.push(("traceparent".to_owned(), format!("00-{CALLBACK_TRACE}-0000000000000001-00")));
        let path = "/api/v2/callbacks/app_1/app".to_owned();
        let request = HttpRequest { method: http::Method::POST, path, headers, body: body.into() };

        let nodes = cluster.nodes();
        let response = cluster.send(nodes[turn % nodes.len()], request, DELIVERY_TIMEOUT).await;
        drop(cluster);
        if response.is_ok_and(|response| matches!(response.status, 200 | 400)) {
            return;
        }
        sleep(DELIVERY_PAUSE).await;
    }
}

fn renamed(body: Bytes, names: &[(&str, &str)]) -> Bytes {
    let Ok(text) = String::from_utf8(body.to_vec()) else { return body };
    names.iter().fold(text, |text, &(from, to)| text.replace(from, to)).into()
}

impl Cluster for WithPaymentApp {
    fn send(
        &self,
        node: NodeId,
        request: HttpRequest,
        deadline: Duration,
    ) -> BoxFuture<'_, Result<HttpResponse, SendError>> {
        let cluster = self.inner();
        let request = HttpRequest { body: renamed(request.body, &IN_REQUESTS), ..request };
        Box::pin(async move {
            let response = cluster.send(node, request, deadline).await?;
            Ok(HttpResponse { body: renamed(response.body, &IN_RESPONSES), ..response })
        })
    }

    fn act(&self, act: Act) -> BoxFuture<'_, Result<(), String>> {
        let cluster = self.inner();
        Box::pin(async move { cluster.act(act).await })
    }

    fn harness(&self) -> &'static str {
        self.inner().harness()
    }

    fn nodes(&self) -> Vec<NodeId> {
        self.inner().nodes()
    }

    fn fresh_id(&self) -> NodeId {
        self.inner().fresh_id()
    }

    fn is_up(&self, node: NodeId) -> bool {
        self.inner().is_up(node)
    }

    fn is_log_purged(&self, node: NodeId) -> bool {
        self.inner().is_log_purged(node)
    }

    fn now(&self) -> Micros {
        self.inner().now()
    }

    fn addresses(&self, node: NodeId) -> (String, String) {
        self.inner().addresses(node)
    }

    fn keys(&self) -> (String, String) {
        self.inner().keys()
    }

    fn supports(&self, act: &Act) -> bool {
        self.inner().supports(act)
    }

    fn evidence(&self) -> String {
        self.inner().evidence()
    }
}

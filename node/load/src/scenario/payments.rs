//! `agora bench payments`: places orders and pays each of them through the mock provider.

use anyhow::ensure;
use serde_json::json;

use super::{Prepared, basket::Basket, orders::placed, text_after};
use crate::{
    args::PayArgs,
    engine::{Script, Verdict},
    ground::Ground,
    recorder::Count,
    request::Request,
};

const SETTINGS: &str = "/api/v2/config/checkout";

/// Creates goods, customers and scripts.
pub async fn prepare(args: &PayArgs, ground: &Ground) -> anyhow::Result<Prepared> {
    ensure!(
        ground.cluster.book.is_none(),
        "some prices of a filled shop make the mock provider fail on purpose: run this scenario without --data"
    );
    offer_mock(ground).await?;
    let baskets = ground.baskets(&args.goods, &args.load, 0).await?;
    let script = |basket| Box::new(Payer { basket, next: PayerStep::Order }) as Box<dyn Script>;
    Ok(Prepared {
        unit: "order",
        ops: &["order", "payment", "capture"],
        writes: &[0, 1],
        scripts: baskets.into_iter().map(script).collect(),
        rate: args.load.rate,
        ends: false,
    })
}

/// Turns the mock provider on, but only in the benchmark's own cluster: it lets anybody pay nothing.
pub async fn offer_mock(ground: &Ground) -> anyhow::Result<()> {
    let shop = ground.shop()?;
    let settings = if ground.cluster.pids.is_empty() {
        shop.get(SETTINGS).await?
    } else {
        shop.patch(SETTINGS, &ground.run, "*", &json!({"payment_methods": ["mock"]})).await?.success()?
    };
    ensure!(
        settings.body["payment_methods"].as_array().is_some_and(|methods| methods.contains(&json!("mock"))),
        "the shop does not offer the mock provider: if it is a test shop, add \"mock\" to payment_methods in {SETTINGS}"
    );
    Ok(())
}

/// An order counts once the provider's callback has captured its payment.
struct Payer {
    basket: Basket,
    next: PayerStep,
}

enum PayerStep {
    Order,
    Pay { order_no: String },
    Wait { pay_no: String },
}

impl Script for Payer {
    fn next(&mut self, request: &mut Request) -> Option<usize> {
        match &self.next {
            PayerStep::Order => {
                self.basket.order(request.write("POST", &["/api/v2/orders"]).body());
                Some(0)
            }
            PayerStep::Pay { order_no } => {
                let body = format!(r#"{{"order_no":"{order_no}","provider":"mock"}}"#);
                request.write("POST", &["/api/v2/payments"]).body().extend_from_slice(body.as_bytes());
                Some(1)
            }
            PayerStep::Wait { pay_no } => {
                request.begin("GET", &["/api/v2/payments/", pay_no, "?wait=5s"]);
                Some(2)
            }
        }
    }

    fn answered(&mut self, status: u16, body: &[u8]) -> Verdict {
        let field = |name: &[u8]| text_after(body, name).filter(|_| status < 300).map(str::to_owned);
        let next = match std::mem::replace(&mut self.next, PayerStep::Order) {
            PayerStep::Order => match placed(status, body) {
                Count::DONE => field(b"\"order_no\":\"").map(|order_no| PayerStep::Pay { order_no }),
                other => return Verdict::end(other),
            },
            PayerStep::Pay { .. } => field(b"\"pay_no\":\"").map(|pay_no| PayerStep::Wait { pay_no }),
            PayerStep::Wait { .. } if field(b"\"status\":\"").as_deref() == Some("CAPTURED") => {
                return Verdict::end(Count::DONE);
            }
            PayerStep::Wait { .. } => None,
        };
        let Some(next) = next else { return Verdict::end(Count::ERROR) };
        self.next = next;
        Verdict::then(Count::NOTHING)
    }

    fn broken(&mut self) {
        self.next = PayerStep::Order;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{args::Distribution, scenario::basket::tests::basket};

    #[test]
    fn an_order_counts_only_when_its_payment_is_captured() {
        let mut script = Payer { basket: basket(Distribution::Hot, 1), next: PayerStep::Order };
        for (status, count) in [("PENDING", Count::ERROR), ("FAILED", Count::ERROR), ("CAPTURED", Count::DONE)] {
            assert_eq!(script.answered(201, br#"{"order_no":"7q"}"#), Verdict::then(Count::NOTHING));
            assert_eq!(script.answered(201, br#"{"pay_no":"8r"}"#), Verdict::then(Count::NOTHING));
            assert_eq!(script.answered(200, json!({"status": status}).to_string().as_bytes()), Verdict::end(count));
        }
    }
}

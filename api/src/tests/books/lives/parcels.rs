//! Goods leave and arrive.

use agora_domain::{OrderStatus, fulfilment::Shipment};

use super::*;

impl RandomShop {
    pub(super) async fn ship(&self, life: &Life, order: &Order) -> Option<Value> {
        let shipped = self.act(order, "ship", json!({})).await?;
        if let Some(confirm_ms) = time_of(&shipped["deadlines"]["confirm_at"]).filter(|_| is_first(order)) {
            assert_eq!(
                (confirm_ms - self.placed_ms(order)) / DAY_MS,
                life.agreed_days,
                "the order has lost its deadline"
            );
        }
        self.check_quantity_price(&self.rows().order(order.id).unwrap()?).await;
        Some(shipped)
    }

    pub(super) async fn ship_units(&self, order: &Order, units: Value) -> Option<Value> {
        let parcel = of_order(order, merge([units, json!({"carrier": "manual"})]));
        if self.below(2) == 0 {
            return self.attempt("shipments", parcel).await;
        }
        self.attempt("shipments/batch", json!({"shipments": [parcel]})).await
    }

    pub(super) async fn deliver(&self, order: &Order) -> Option<Value> {
        let in_transit = order.parcels().find(|parcel| !order.is_parcel_delivered(parcel.shipment));
        let Some(parcel) = in_transit.filter(|_| order.status().holds_stock() || self.below(2) == 0) else {
            return self.act(order, "deliver", json!({})).await;
        };
        let path = format!("shipments/{}/events", DocumentId::<Shipment>::from(parcel.shipment));
        self.attempt(&path, json!({"status": "DELIVERED"})).await
    }

    pub(super) async fn complete(&self, life: &Life, order: &Order) -> Option<Value> {
        if order.step_to(OrderStatus::Completed).is_some() {
            return None;
        }
        let completed = self.act_as_either(order, "confirm-receipt", json!({})).await?;
        let until_ms = time_of(&self.read(&format!("orders/{}/returnable", order.id.number())).await["until"])?;
        let days = (until_ms - self.placed_ms(order)) / DAY_MS;
        assert!(!is_first(order) || days >= life.agreed_days, "the order has only {days} days for returns");

        for commission in self.commissions(order).iter().filter(|commission| commission.amount.minor > 0) {
            let release_ms = commission.release_at.map(Timestamp::ms);
            assert!(release_ms >= Some(until_ms), "a commission is released while its goods can return");
        }
        Some(completed)
    }
}

//! Changes of an order before its shipment. Those with a reversal assert that the buyer gains nothing by both.

use agora_domain::{OrderStatus, catalogue::Product, fields::values_of, order::Part};

use super::*;

/// An order takes ten edits and addresses, and an action with its reversal needs two.
pub(super) fn has_revisions_left(order: &Order) -> bool {
    order.parts.iter().filter(|(_, part)| matches!(part, Part::Replaced { .. } | Part::Address(_))).count() < 8
}

impl RandomShop {
    pub(super) async fn add(&self, order: &Order) -> Option<Value> {
        let added = self.act(order, "lines:add", json!({"items": items(&[(&self.teas[0], 1)])})).await?;
        let addition = self.orders(order.id).pop()?;
        assert_eq!(addition.bill()?.shipping_minor(), 0, "one parcel costs two fees");

        if OrderStatus::TO_SHIP.contains(&addition.status()) {
            self.act(order, "hold", json!({})).await?;
            assert_eq!(self.orders(order.id).pop()?.status(), OrderStatus::OnHold, "an addition shares a hold");
            self.act(order, "release", json!({})).await?;
        }
        Some(added)
    }

    pub(super) async fn change_address(&self, order: &Order) -> Option<Value> {
        let own = markets::address_of(order).unwrap_or_else(address);
        self.act_as_buyer(order, "address", json!({"address": merge([own, json!({"line1": "Hill Road 2"})])})).await
    }

    /// Sends the order to a region that has become dearer since it was placed, and back.
    pub(super) async fn move_and_undo(&self, order: &Order) -> Option<Value> {
        if !is_first(order) || order.status() != OrderStatus::Paid {
            return None;
        }
        let zones = json!([{"regions": ["CN-XJ"], "first_fee_minor": 2_000}, fee(524)["zones"][0]]);
        change(&self.bench, Method::PATCH, &self.shipping_template, json!({"zones": zones})).await;
        let own = markets::address_of(order).unwrap_or_else(address);
        let elsewhere =
            if own["country"] == "CN" { json!({"region": "CN-XJ"}) } else { json!({"line1": "Far Road 9"}) };
        let far = merge([own.clone(), elsewhere]);
        self.act(order, "address", json!({"address": far})).await.expect("the order keeps its shipping fees");

        let orders = self.orders(order.id);
        let mut waiting = orders.iter().filter(|one| one.status().holds_stock() && !one.was_shipped());
        assert!(waiting.all(|one| one.address() == orders[0].address()), "an addition has stayed behind");

        change(&self.bench, Method::PATCH, &self.shipping_template, fee(524)).await;
        self.act(order, "address", json!({"address": own})).await
    }

    /// Edits an order, at times while its buyer or its goods qualify for a promotion that it did not get.
    pub(super) async fn edit_with_new_offer(&self, order: &Order) -> Option<Value> {
        let product = self.rows().product_of(order.lines[0].sku).unwrap()?;
        let categories = self.rows().content::<Product>(product.uid()).unwrap()?.category_ids;
        let (path, field, before, during) = match self.below(4) {
            0 => ("/api/v2/config/levels".to_owned(), "levels", gold_from(GOLD_POINTS), gold_from(0)),
            1 => (format!("/api/v2/products/{product}"), "category_ids", json!(categories), json!([self.clearance])),
            _ => return self.edit_and_undo(order).await,
        };

        change(&self.bench, Method::PATCH, &path, json!({field: during})).await;
        let undone = self.edit_and_undo(order).await;
        change(&self.bench, Method::PATCH, &path, json!({field: before})).await;
        undone
    }

    /// Adds a unit and removes it again, whatever the rules have become.
    async fn edit_and_undo(&self, order: &Order) -> Option<Value> {
        let purchased = order.bill()?.lines.iter().filter(|line| !line.gift);
        let mut agreed =
            Vec::from_iter(purchased.map(|line| json!({"sku_id": line.sku.to_string(), "quantity": line.quantity})));
        if let Some(field) = &self.engraving {
            for (at, item) in agreed.iter_mut().enumerate() {
                item["fields"] = json!(values_of(order.line_fields(at)));
            }
            change(&self.bench, Method::PATCH, field, json!({"surcharge": {"CNY": self.pick(&["199", "483", "900"])}}))
                .await;
        }
        let mut more = agreed.clone();
        let at = self.below(more.len());
        more[at]["quantity"] = json!(order.lines[at].quantity + 1);
        let other = self.pick(&self.shirts);
        if more.iter().all(|line| line["sku_id"] != other) {
            more.push(json!({"sku_id": other, "quantity": 1}));
        }

        let edited = self.act(order, "lines:edit", json!({"items": more})).await;
        assert!(edited.is_some() || !is_first(order) || !order.is_editable(), "a later rule forbids an edit");
        edited?;
        self.change_rule().await;
        let undone = self.act(order, "lines:edit", json!({"items": agreed})).await.expect("an edit can be undone");
        assert_eq!(undone["totals"]["grand_total"], money(order.total.minor), "the order has lost its terms");
        Some(undone)
    }
}

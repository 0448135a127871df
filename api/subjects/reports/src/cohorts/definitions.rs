//! The reports on coupons, payments, fulfilment, visitors and customers.

use agora_facts::{
    FactKind::{
        AttemptCaptured, AttemptClosed, AttemptFailed, BeganPayment, CartBegun, CartCheckedOut, CartMerged, Completed,
        CouponIssued, CouponRedeemed, Delivered, Dispatched, Paid, Placed, Registered, Shipped,
    },
    SalesChannel,
};

use super::{
    figures::{
        StepFigure,
        StepMeasure::{
            self, Buyers, Dated, Discounts, Followed, Gmv, Minus, NetSales, NewCustomers, Orders, PageViews,
            Percentile, Plus, Ratio, Visitors, Young,
        },
    },
    report::StepReport,
    sums::ReportSources,
};
use crate::{
    range::HOUR_MS,
    reading::{GroupKey, ReportColumn, ReportDimension, RowSelection},
};

/// Time after a day from which its carts and visits do not change: the next day can have 25 hours.
pub const CARTS_FINAL_MS: i64 = 25 * HOUR_MS;

const CARTS: StepMeasure = Minus(&Dated(CartBegun), &Followed(CartMerged));
const YOUNG: StepMeasure = Minus(&Young(CartBegun), &Young(CartMerged));
const OPEN: StepMeasure = Minus(&YOUNG, &Young(CartCheckedOut));
const ABANDONED: StepMeasure = Minus(&Minus(&CARTS, &Followed(CartCheckedOut)), &OPEN);

const PAYMENT_SUCCESS: StepFigure = StepFigure::new(
    ["payment_success", "Payment success"],
    Ratio(&Dated(AttemptCaptured), &Plus(&Dated(AttemptCaptured), &Dated(AttemptFailed))),
    "Captured attempts among the captured and failed ones.",
);
const VISITORS: StepFigure = StepFigure::new(
    ["visitors", "Visitors (estimate)"],
    Visitors,
    "An estimate with an error of about 2 %. Each visitor counts once, so periods do not add up to the total.",
);
const CONVERSION: StepFigure = StepFigure::new(
    ["conversion", "Conversion"],
    Ratio(&Buyers, &Visitors),
    "The accounts with a sale from a cart, per visitor.",
);
const OPEN_CARTS: StepFigure = StepFigure::new(
    ["open_carts", "Open carts"],
    OPEN,
    "The period's carts that are not checked out, and whose 24 hours have not passed.",
);
/// A young cart can be checked out but not abandoned, so counting it then would lower the rate.
const ABANDONMENT: StepFigure = StepFigure::new(
    ["abandonment", "Abandonment"],
    Ratio(&ABANDONED, &Minus(&CARTS, &YOUNG)),
    "The share of abandoned carts among the period's carts whose 24 hours have passed. Only for whole days.",
);
const REGISTRATIONS: StepFigure = StepFigure::new(
    ["registrations", "Registrations"],
    Dated(Registered),
    "The sign-ups, without guests and imported customers.",
);

/// The figures of today in `/reports/live`.
pub static TODAY: [StepFigure; 5] = [VISITORS, CONVERSION, OPEN_CARTS, PAYMENT_SUCCESS, REGISTRATIONS];

pub const VISITOR_SOURCES: ReportSources =
    ReportSources { follow_ms: CARTS_FINAL_MS, buyers: Some(from_carts), has_visits: true, ..ReportSources::STEPS };

pub fn from_carts(selection: RowSelection) -> RowSelection {
    selection.with(ReportDimension::Channel, GroupKey::Number(SalesChannel::Cart as u32))
}

fn of_returning_buyers(selection: RowSelection) -> RowSelection {
    selection.with(ReportDimension::CustomerType, GroupKey::Number(1))
}

fn with_coupons(selection: RowSelection) -> RowSelection {
    let without = GroupKey::digest_of(&[GroupKey::Missing, GroupKey::Missing]);
    RowSelection { rest: Some((vec![ReportDimension::CouponBatch], vec![without])), ..selection }
}

pub static REPORTS: [StepReport; 5] = [
    StepReport {
        path: "/api/v2/reports/coupons",
        operation: "getCouponsReport",
        about: "Returns how many coupons of each batch were redeemed, and the sales with them.",
        file_name: "coupons-report",
        schemas: ["CouponsReport", "CouponFigures"],
        sources: ReportSources {
            follow_ms: i64::MAX,
            groups: Some(ReportDimension::CouponBatch),
            sales: Some(with_coupons),
            ..ReportSources::STEPS
        },
        figures: &[
            StepFigure::new(["issued", "Issued"], Dated(CouponIssued), "The coupons claimed or printed."),
            StepFigure::new(
                ["redeemed", "Redeemed of these"],
                Followed(CouponRedeemed),
                "Those of them that were ever redeemed. Only for whole days.",
            ),
            StepFigure::new(
                ["coupon_redemption", "Redemption rate"],
                Ratio(&Followed(CouponRedeemed), &Dated(CouponIssued)),
                "`redeemed` per `issued`.",
            ),
            StepFigure::new(
                ["redemptions", "Orders with a coupon"],
                Orders(None),
                "The sales with a coupon, whenever it was issued. An order counts for each of its batches.",
            ),
            StepFigure::new(
                ["discounts", "Coupon discounts"],
                Discounts,
                "What coupons took off the goods of these sales, without tax. Automatic promotions do not count.",
            ),
            StepFigure::new(
                ["net_sales", "Net sales"],
                NetSales(None),
                "The net sales of orders with a coupon. Returns count on their own day.",
            ),
        ],
        groups: Some(("batches", ReportColumn::text("batch", "Coupon batch"), 6)),
        is_settled: |cell| cell.count(Minus(&Dated(CouponIssued), &Followed(CouponRedeemed))).unwrap_or(0) == 0,
    },
    StepReport {
        path: "/api/v2/reports/payments",
        operation: "getPaymentsReport",
        about: "Returns the success of payments by provider, and how far the placed orders have come.",
        file_name: "payments-report",
        schemas: ["PaymentsReport", "PaymentFigures"],
        sources: ReportSources {
            follow_ms: i64::MAX,
            groups: Some(ReportDimension::Provider),
            omits_past_orders: true,
            ..ReportSources::STEPS
        },
        figures: &[
            StepFigure::new(
                ["captured", "Captured"],
                Dated(AttemptCaptured),
                "The attempts that succeeded. Payments that staff confirm, and those from the wallet, have no attempt.",
            ),
            StepFigure::new(["failed", "Failed"], Dated(AttemptFailed), "The attempts that failed."),
            StepFigure::new(
                ["closed", "Closed"],
                Dated(AttemptClosed),
                "The attempts that ended without a result, mostly because the buyer left.",
            ),
            PAYMENT_SUCCESS,
            StepFigure::new(
                ["paid_orders", "Paid orders"],
                Dated(Paid),
                "The orders whose payment was completed in the period, also by transfer, in cash or from the wallet.",
            ),
            StepFigure::new(["placed", "Placed orders"], Dated(Placed), "The orders placed, paid or not."),
            StepFigure::new(["gmv", "GMV"], Gmv, "Their grand totals as first placed."),
            StepFigure::new(
                ["began_payment", "Began to pay"],
                Followed(BeganPayment),
                "The placed orders that have ever begun a payment. The funnel is only given for whole days.",
            ),
            StepFigure::new(["paid", "Paid"], Followed(Paid), "Those that were ever paid."),
            StepFigure::new(["shipped", "Shipped"], Followed(Shipped), "Those that ever had a parcel."),
            StepFigure::new(["completed", "Completed"], Followed(Completed), "Those ever completed."),
        ],
        groups: Some(("providers", ReportColumn::text("provider", "Provider"), 5)),
        is_settled: |cell| {
            let placed = cell.count(Dated(Placed));
            [Paid, Completed].into_iter().all(|kind| cell.count(Followed(kind)).is_none_or(|all| Some(all) == placed))
        },
    },
    StepReport {
        path: "/api/v2/reports/fulfilment",
        operation: "getFulfilmentReport",
        about: "Returns how long orders took to ship and to arrive, and how long others have been waiting.",
        file_name: "fulfilment-report",
        schemas: ["FulfilmentReport", "FulfilmentFigures"],
        sources: ReportSources { has_durations: true, ..ReportSources::STEPS },
        figures: &[
            StepFigure::new(
                ["dispatched", "Dispatched orders"],
                Dated(Dispatched),
                "The orders whose first parcel left in the period.",
            ),
            StepFigure::new(
                ["dispatch_median_minutes", "Minutes to dispatch (median)"],
                Percentile(Dispatched, 50),
                "Their median time from payment or confirmation to that parcel; null without any.",
            ),
            StepFigure::new(
                ["dispatch_p90_minutes", "Minutes to dispatch (90 %)"],
                Percentile(Dispatched, 90),
                "The 90th percentile of the time to the first parcel.",
            ),
            StepFigure::new(
                ["dispatch_p95_minutes", "Minutes to dispatch (95 %)"],
                Percentile(Dispatched, 95),
                "The 95th percentile of the time to the first parcel.",
            ),
            StepFigure::new(
                ["delivered", "Delivered orders"],
                Dated(Delivered),
                "The orders that were reported as delivered in the period.",
            ),
            StepFigure::new(
                ["delivery_median_minutes", "Minutes to delivery (median)"],
                Percentile(Delivered, 50),
                "Their median time from the first parcel to the delivery; null without any.",
            ),
            StepFigure::new(
                ["delivery_p90_minutes", "Minutes to delivery (90 %)"],
                Percentile(Delivered, 90),
                "The 90th percentile of the time to the delivery.",
            ),
            StepFigure::new(
                ["delivery_p95_minutes", "Minutes to delivery (95 %)"],
                Percentile(Delivered, 95),
                "The 95th percentile of the time to the delivery.",
            ),
        ],
        groups: None,
        is_settled: |_| true,
    },
    StepReport {
        path: "/api/v2/reports/visitors",
        operation: "getVisitorsReport",
        about: "Returns visitors, page views, conversion and abandoned carts.",
        file_name: "visitors-report",
        schemas: ["VisitorsReport", "VisitorFigures"],
        sources: VISITOR_SOURCES,
        figures: &[
            VISITORS,
            StepFigure::new(["page_views", "Page views"], PageViews, "The counted calls of `POST /visits`."),
            StepFigure::new(
                ["buyers", "Buyers"],
                Buyers,
                "The accounts with a sale from a cart. Missing if the range has more than 4 million such sales.",
            ),
            CONVERSION,
            StepFigure::new(
                ["carts", "Carts"],
                CARTS,
                "The carts that got their first line, without merged ones. Only for whole days.",
            ),
            OPEN_CARTS,
            StepFigure::new(
                ["abandoned_carts", "Abandoned carts"],
                ABANDONED,
                "The period's carts whose 24 hours have passed without a checkout.",
            ),
            ABANDONMENT,
        ],
        groups: None,
        is_settled: |cell| cell.reader.reading.as_of_ms >= cell.period.to_ms + CARTS_FINAL_MS,
    },
    StepReport {
        path: "/api/v2/reports/customers",
        operation: "getCustomersReport",
        about: "Returns new and returning customers with their sales, and registrations.",
        file_name: "customers-report",
        schemas: ["CustomersReport", "CustomerFigures"],
        sources: ReportSources {
            sales: Some(std::convert::identity),
            buyers: Some(of_returning_buyers),
            ..ReportSources::STEPS
        },
        figures: &[
            StepFigure::new(["new_customers", "New customers"], NewCustomers, "The accounts with their first sale."),
            StepFigure::new(
                ["returning_customers", "Returning customers"],
                Buyers,
                "The accounts with a later sale, also new ones. Missing above 4 million such sales.",
            ),
            StepFigure::new(
                ["returning_orders", "Repeat orders"],
                Orders(Some(true)),
                "The sales that were not their buyer's first.",
            ),
            StepFigure::new(
                ["returning_share", "Share of repeat orders"],
                Ratio(&Orders(Some(true)), &Plus(&Orders(Some(true)), &Orders(Some(false)))),
                "Their share of all sales, apart from past orders without a customer.",
            ),
            StepFigure::new(
                ["new_net_sales", "Net sales of first orders"],
                NetSales(Some(false)),
                "The net sales of first orders.",
            ),
            StepFigure::new(
                ["returning_net_sales", "Net sales of repeat orders"],
                NetSales(Some(true)),
                "The net sales of repeat orders.",
            ),
            REGISTRATIONS,
        ],
        groups: None,
        is_settled: |_| true,
    },
];

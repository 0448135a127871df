//! The resources that have an external id and metadata.

use agora_domain::{annotation::AnnotatedKind, people::Permission};

pub struct AnnotatedResource {
    pub kind: AnnotatedKind,
    pub schema: &'static str,
    pub page_schema: &'static str,
    /// The schema of the request that creates one.
    pub creation: &'static str,
    /// The schema of its `PATCH`, if it has one.
    pub patch: Option<&'static str>,
    /// The operation of a `PATCH` with only the two fields, if it has no other.
    pub plain_patch: Option<&'static str>,
    /// The operation that returns one, and its path parameter.
    pub read: (&'static str, &'static str),
    /// The path of its annotation, and the operations that read and change it.
    pub annotation: (&'static str, &'static str, &'static str),
    pub write_permission: Permission,
}

pub static RESOURCES: [AnnotatedResource; 6] = [
    AnnotatedResource {
        kind: AnnotatedKind::Order,
        schema: "Order",
        page_schema: "OrderPage",
        creation: "NewOrder",
        patch: None,
        plain_patch: Some("changeOrder"),
        read: ("getOrder", "order_no"),
        annotation: ("/api/v2/orders/{order_no}/annotation", "getOrderAnnotation", "annotateOrder"),
        write_permission: Permission::OrdersWrite,
    },
    AnnotatedResource {
        kind: AnnotatedKind::Customer,
        schema: "Customer",
        page_schema: "CustomerPage",
        creation: "CustomerToCreate",
        patch: Some("CustomerPatch"),
        plain_patch: None,
        read: ("getCustomer", "account_id"),
        annotation: ("/api/v2/customers/{account_id}/annotation", "getCustomerAnnotation", "annotateCustomer"),
        write_permission: Permission::CustomersWrite,
    },
    AnnotatedResource {
        kind: AnnotatedKind::Product,
        schema: "Product",
        page_schema: "ProductPage",
        creation: "NewProduct",
        patch: Some("ProductPatch"),
        plain_patch: None,
        read: ("getProduct", "product_id"),
        annotation: ("/api/v2/products/{product_id}/annotation", "getProductAnnotation", "annotateProduct"),
        write_permission: Permission::CatalogWrite,
    },
    AnnotatedResource {
        kind: AnnotatedKind::Sku,
        schema: "Sku",
        page_schema: "SkuPage",
        creation: "NewSku",
        patch: Some("SkuPatch"),
        plain_patch: None,
        read: ("getSku", "sku_id"),
        annotation: ("/api/v2/skus/{sku_id}/annotation", "getSkuAnnotation", "annotateSku"),
        write_permission: Permission::CatalogWrite,
    },
    AnnotatedResource {
        kind: AnnotatedKind::Shipment,
        schema: "Parcel",
        page_schema: "ParcelPage",
        creation: "NewShipment",
        patch: None,
        plain_patch: Some("changeShipment"),
        read: ("getShipment", "shipment_id"),
        annotation: ("/api/v2/shipments/{shipment_id}/annotation", "getShipmentAnnotation", "annotateShipment"),
        write_permission: Permission::ShipmentsWrite,
    },
    AnnotatedResource {
        kind: AnnotatedKind::Refund,
        schema: "Refund",
        page_schema: "RefundPage",
        creation: "NewRefund",
        patch: None,
        plain_patch: Some("changeRefund"),
        read: ("getRefund", "refund_id"),
        annotation: ("/api/v2/refunds/{refund_id}/annotation", "getRefundAnnotation", "annotateRefund"),
        write_permission: Permission::RefundsWrite,
    },
];

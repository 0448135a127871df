//! The permission `reports:read`, the role `ANALYST`, and who may have a report scope.

use agora_api_base::access::auth::Access;
use agora_domain::people::{ApiKey, Permission, ReportScope};
use http::Method;
use serde_json::{Value, json};

use crate::tests::{Bench, Got, access::example, ask, get, patch, post, sign_in::with, text};

const CATEGORY: &str = "cat_01m7vzb9ad0000000100000005";

async fn new_key(bench: &Bench, permissions: &[&str], scope: &Value) -> Got {
    bench
        .write(post("/api/v2/api-keys", json!({"name": "BI", "permissions": permissions, "report_scope": scope})))
        .await
}

#[track_caller]
fn rejected_at(got: &Got, pointer: &str) {
    assert_eq!(got.problem(400, "VALIDATION_FAILED")["errors"][0]["pointer"], pointer);
}

/// Report: woocommerce/woocommerce-admin#2386 (managers lose their reports with an upgrade).
#[test]
fn a_stored_key_that_reads_orders_gains_only_the_reports() {
    let granted = |permission: &str| {
        let key = json!({"name": "ERP", "permissions": [permission], "expires_at": null, "created_by": null, "hint": "", "secret_hash": ""});
        serde_json::from_value::<ApiKey>(key).unwrap().granted().iter().collect::<Vec<_>>()
    };
    assert_eq!(granted("orders:read"), [Permission::OrdersRead, Permission::ReportsRead]);
    assert_eq!(granted("stock:read"), [Permission::StockRead]);
}

/// Reports: frappe/erpnext#43935, Rymera-Web-Co/wcvendors#4 and saleor/saleor-docs#1796 (other routes show everything).
#[tokio::test(flavor = "multi_thread")]
async fn a_scope_is_rejected_beside_what_would_bypass_it_and_is_never_empty() {
    let bench = Bench::start().await;
    let scope = json!({"regions": ["DE"]});
    for permission in Permission::ALL.into_iter().filter(|one| !ReportScope::PERMISSIONS.has(*one)) {
        rejected_at(&new_key(&bench, &["reports:read", permission.as_str()], &scope).await, "/report_scope");
    }
    for (scope, pointer) in [
        (json!({}), "/report_scope"),
        (json!({"category_ids": []}), "/report_scope/category_ids"),
        (json!({"regions": ["DE"], "agent_ids": []}), "/report_scope/agent_ids"),
        (json!({"regions": ["Bavaria"]}), "/report_scope/regions/0"),
        (json!({"agent_ids": [CATEGORY]}), "/report_scope/agent_ids/0"),
    ] {
        rejected_at(&new_key(&bench, &["reports:read"], &scope).await, pointer);
    }
    let key = new_key(&bench, &["reports:read", "catalog:read", "settings:read"], &scope).await.expect(201);
    assert_eq!(key["report_scope"], scope);
    let (key, sku) = (text(&key["secret"]), bench.sku("A", 100, 5).await);
    let order = text(&bench.place(&bench.account(0).await, &[(&sku, 1)]).await.expect(201)["order_no"]);
    for path in
        ["orders", "exports/orders", "exports/stock", "stock/movements", "changes", "reports/losses", "webhooks"]
    {
        bench.send(with(get(&format!("/api/v2/{path}")), &key)).await.problem(403, "FORBIDDEN");
    }
    let wider = post("/api/v2/api-keys", json!({"name": "All", "permissions": ["reports:read"]}));
    bench.write(with(wider, &key)).await.problem(403, "FORBIDDEN");
    let found = bench.send(with(get(&format!("/api/v2/search?q={order}")), &key)).await.expect(200);
    assert!(!found.to_string().contains("ord_"), "{found}");
}

/// Report: woocommerce/woocommerce-admin#7061 (the permission for reports is not enough by itself).
#[tokio::test(flavor = "multi_thread")]
async fn the_scope_of_an_analyst_changes_at_once_and_only_with_the_role() {
    let bench = Bench::start().await;
    let (id, password) = bench.staff("eve@example.com", "ANALYST").await;
    let ((token, _), path) = (bench.sign_in("eve@example.com", &password).await, format!("/api/v2/staff/{id}"));
    let read = async |path: &str| bench.send(with(get(&format!("/api/v2/{path}")), &token)).await;
    let all = json!(["stock:read", "catalog:read", "settings:read", "reports:read"]);
    assert_eq!(read("me").await.expect(200)["permissions"], all);
    assert_eq!(
        [read("stock").await.status, read("orders").await.status, read("customers").await.status],
        [200, 403, 403]
    );

    let scopes = [json!({"category_ids": [CATEGORY], "regions": ["DE"]}), json!({"regions": ["FR"]})];
    for (version, scope) in (1..).zip(scopes) {
        bench.write(patch(&path, version, json!({"report_scope": scope}))).await.expect(200);
        assert_eq!(read("me").await.expect(200)["report_scope"], scope);
        read("stock").await.problem(403, "FORBIDDEN");
    }
    bench.write(with(patch(&path, 3, json!({"report_scope": null})), &token)).await.problem(403, "FORBIDDEN");
    rejected_at(&bench.write(patch(&path, 3, json!({"role": "MANAGER"}))).await, "/report_scope");
    bench.write(patch(&path, 3, json!({"role": "MANAGER", "report_scope": null}))).await.expect(200);
    read("orders").await.expect(200);
    rejected_at(&bench.write(patch(&path, 4, json!({"report_scope": {"regions": ["DE"]}}))).await, "/report_scope");
    let new =
        json!({"email": "bob@example.com", "name": "Bob", "role": "AUDITOR", "report_scope": {"regions": ["DE"]}});
    rejected_at(&bench.write(post("/api/v2/staff", new)).await, "/report_scope");
}

/// The operations that apply a scope to their facts.
const SCOPED: &str = "\
    getCouponsReport getCustomersReport drillReport getForecast getFulfilmentReport getHourlySalesReport \
    getPaymentsReport getRestockAdvice getSalesReport getStockReport getTaxReport getVisitorsReport";
/// The operations that show a client with a scope nothing about sales. Any other one must refuse it with
/// `Call::check_whole_shop`.
const WITHOUT_SALES: &str = "\
    getAppliedCountry getConsumerRules listBulkChanges getBulkChange listBulkFailures \
    listManufacturers getManufacturer getPriorPrices listFields getField listStorefrontFields \
    listApps getApp getAppProtocol listPaymentMethods getPaymentMethod \
    listCarrierAccounts getCarrierAccount listCategories listCategoryTree getCategory \
    getAftersaleSettings getCheckoutSettings getCommissionSettings getInvoiceSettings getCustomerLevels getLook \
    listLookLinks listLookPresets previewLook getOpeningSettings getOrderNumbering getPrivacySettings getRefundSettings \
    getSignInSettings getStockSettings getTaxSettings getTradeSettings getVisitSettings exportPrices exportProducts \
    exportRedirects listFiles listUnusedFiles getFile queryGraphqlInUrl queryGraphql listImports getImport \
    getFailedRows listImportProblems previewMarkdown getMe listMyInbox readMyInbox countMyInbox changePassword \
    getMySignIn setUpSecondFactor replaceRecoveryCodes removeSecondFactor linkProviderAccount unlinkProviderAccounts \
    listPages listPageOutlines getPage listPriceLists getPriceList resolvePrice listProducts getProduct \
    getProductAnnotation listRedirects getRedirect getTasks search searchProducts getSettings getSetup \
    getSetupChecklist getShopPreview getSetupProposal listShippingMethods getShippingMethod listShippingTemplates \
    getShippingTemplate listSkus getSkuByCode getSku getSkuAnnotation getSkuPolicy listStorefrontCategories \
    getStorefrontHome listStorefrontCoupons getStorefrontCheckout \
    listStorefrontPages getStorefrontPage listStorefrontProducts getStorefrontProduct getStorefrontShop \
    listStorefrontVariants listPostcodeRates listTranslations getTranslation listWarnings getShopWords listStorefrontTexts \
    getTranslatedNames getReviewSettings listStorefrontReviews getNewsletterSettings listProductFeeds \
    getProductFeed listProductFeedGaps listImportUndoConflicts listBulkChangeUndoConflicts \
    listThemes getTheme getThemeFiles getLiveTheme listCheckoutRules getCheckoutRule listConditionVariables \
    getConsoleSettings getFrontEnd getCss listScripts getScript \
    listLanguages getLanguageTemplate getRootFiles createSocketTicket getPausedWork";

#[tokio::test(flavor = "multi_thread")]
async fn every_endpoint_that_admits_a_scope_applies_it_has_no_sales_or_refuses() {
    let bench = Bench::start().await;
    let (sku, buyer) = (bench.sku("A", 1_111, 9).await, bench.account(9_000).await);
    let order = text(&bench.place(&buyer, &[(&sku, 7)]).await.expect(201)["order_no"]);
    bench.write(post(&format!("/api/v2/orders/{order}/pay"), json!({"provider": "balance"}))).await.expect(200);
    let has_sale = |report: &Value| report["building"] == false && report["totals"][0]["figures"]["units"] == 7;
    bench.until("/api/v2/reports/sales", has_sale).await;
    let (id, password) = bench.staff("eve@example.com", "ANALYST").await;
    let scope = json!({"report_scope": {"regions": ["DE"]}});
    bench.write(patch(&format!("/api/v2/staff/{id}"), 1, scope)).await.expect(200);
    let (token, _) = bench.sign_in("eve@example.com", &password).await;

    let mut listed: Vec<&str> = SCOPED.split_whitespace().chain(WITHOUT_SALES.split_whitespace()).collect();
    let admitting = bench.endpoints.iter();
    for endpoint in admitting.filter(|one| one.access == Access::Staff || one.rules.admits(ReportScope::PERMISSIONS)) {
        let (name, request) = (endpoint.operation, with(ask(endpoint.method.clone(), &example(endpoint.path)), &token));
        let Some(place) = listed.iter().position(|one| *one == name) else {
            assert_eq!(bench.write(request).await.status, 403, "{name} must refuse a scope, or be listed");
            continue;
        };
        listed.swap_remove(place);
        if endpoint.method == Method::GET {
            let body = String::from_utf8_lossy(&bench.send(request).await.body).into_owned();
            for hidden in [order.as_str(), buyer.as_str(), "\"amount\":7777", "next_short_no"] {
                assert!(!body.contains(hidden), "{name} shows {hidden}: {body}");
            }
        }
    }
    assert!(listed.is_empty(), "these admit no scope: {listed:?}");
}

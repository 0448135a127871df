//! The look of the demo shop and its pages, in English and Chinese.

use std::collections::BTreeMap;

use agora_client::Client;
use http::Method;
use serde_json::{Value, json};

use super::goods::upload;

/// Slug, role, and title and text in English and Chinese of each page. The first has no role.
const PAGES: [(&str, Option<&str>, [&str; 4]); 6] = [
    (
        "about",
        None,
        [
            "About us",
            "We buy from three gardens south of Hangzhou, and pack each order by hand.\n\n\
             ## The three hills\n\n\
             | Garden | Height | Tea |\n|---|---|---|\n\
             | East hill | 400 m | Green and white |\n| South slope | 650 m | Black |\n| The cliff | 800 m | Oolong |",
            "关于我们",
            "我们的茶来自杭州以南的三座茶园，每一单都由手工包装。\n\n\
             ## 三座山\n\n\
             | 茶园 | 海拔 | 茶类 |\n|---|---|---|\n\
             | 东山 | 400 米 | 绿茶、白茶 |\n| 南坡 | 650 米 | 红茶 |\n| 岩崖 | 800 米 | 乌龙茶 |",
        ],
    ),
    (
        "imprint",
        Some("IMPRINT"),
        [
            "Legal notice",
            "Three Hills Tea\n1 Example Road, Hangzhou\nhello@example.com",
            "经营者信息",
            "Three Hills Tea\n杭州市示例路 1 号\nhello@example.com",
        ],
    ),
    (
        "terms",
        Some("TERMS"),
        ["Terms of sale", "This shop delivers nothing and takes no money.", "销售条款", "本店不会发货，也不会收款。"],
    ),
    (
        "privacy",
        Some("PRIVACY"),
        [
            "Privacy policy",
            "What you enter is stored on the computer that runs this shop. Do not enter real personal data.",
            "隐私政策",
            "您填写的内容保存在运行本店的计算机上。请勿填写真实的个人信息。",
        ],
    ),
    (
        "returns",
        Some("RETURNS"),
        [
            "Return policy",
            "You can send back unopened goods within seven days. Begin on the page of your order.",
            "退换货政策",
            "未拆封的商品可在七天内退货，请在订单页面申请。",
        ],
    ),
    (
        "shipping",
        Some("SHIPPING"),
        [
            "Shipping and payment",
            "Parcels within China cost ¥12, and nothing from ¥199.",
            "配送与支付",
            "中国境内运费 ¥12，满 ¥199 包邮。",
        ],
    ),
];

/// `categories` has the ids by name.
pub async fn create(client: &Client, categories: &BTreeMap<&str, String>) -> anyhow::Result<()> {
    let mut pages = Vec::new();
    for (slug, role, [title, text, chinese, text_chinese]) in PAGES {
        let translation =
            json!({"title": chinese, "body": format!("**本页是演示店铺的示例，并非法律文本。**\n\n{text_chinese}")});
        let page = json!({
            "slug": slug, "role": role, "title": title, "status": "PUBLISHED", "translations": {"zh-CN": translation},
            "body": format!("**This page is an example in a demo shop, and no legal text.**\n\n{text}"),
        });
        pages.push(client.post("/api/v2/pages", &format!("demo-page-{slug}"), &page).await?.id()?);
    }
    let logo = upload(client, "logo", include_bytes!("pictures/logo.webp")).await?;
    let icon = upload(client, "icon", include_bytes!("pictures/icon.webp")).await?;
    let garden = upload(client, "garden", include_bytes!("pictures/garden.webp")).await?;
    let [tea, ware, gifts] = ["Tea", "Teaware", "Gifts"].map(|name| categories.get(name));
    let menu = [tea, ware, gifts, pages.first()].map(|id| json!({"link": id}));
    let sections = [
        json!({
            "kind": "PICTURE", "picture": garden, "alt": text("Three hills with rows of tea", "三座茶山"),
            "heading": text("Tea from three hills", "三座山，一杯茶"),
            "text": text("Picked by hand, and packed on the day you order.", "手工采摘，下单当天封装。"),
        }),
        json!({"kind": "PRODUCTS", "category_id": tea, "limit": 8, "heading": text("This year’s teas", "今年的茶")}),
        json!({
            "kind": "TEXT", "heading": text("Three gardens, one morning’s walk", "三座茶园，一个早晨的路程"),
            "text": text("Each tin names the hill on which its leaves grew.", "每一罐都写明茶叶来自哪座山。"),
            "button": {"link": pages.first()},
        }),
        json!({"kind": "PRODUCTS", "category_id": ware, "limit": 4, "heading": text("For the tea table", "茶席之上")}),
        json!({"kind": "CATEGORIES", "category_ids": [tea, ware, gifts]}),
    ];
    let contact = json!({"form": true, "email": "hello@example.com", "address": text("1 Example Road, Hangzhou", "杭州市示例路 1 号")});
    let look = json!({
        "logo": logo, "icon": icon, "typeface": "BOOK",
        "colours": {"accent": "#9a3f1c", "background": "#f7f0e3", "header": "#23392c"},
        "announcement": {"label": text("The spring harvest is here", "春茶上市"), "link": tea},
        "sections": sections, "header_menu": menu, "footer_menu": menu, "contact": contact,
        "footer_text": text("A demo shop: nothing here is for sale.", "演示店铺，商品均不出售。"),
    });
    client.put("/api/v2/config/look", "demo-look", &look).await?;

    let text = "Can you pack twelve tins of the black tea as gifts?\nWe would need them by the end of the month.";
    let enquiry = json!({"name": "Guest buyer", "email": "guest@example.com", "text": text});
    // Another node may not know yet that the form is on, and the demo works without the message.
    client.send(Method::POST, "/api/v2/enquiries", None, Some(&enquiry)).await?;

    let files = json!({
        "theme.json": include_str!("theme/theme.json"),
        "assets/theme.css": include_str!("theme/assets/theme.css"),
        "layout.html": include_str!("theme/layout.html"),
        "tile.html": include_str!("theme/tile.html"),
        "sections/picture.html": include_str!("theme/sections/picture.html"),
        "sections/promises.html": include_str!("theme/sections/promises.html"),
    });
    let theme = json!({"name": "Night market", "files": files, "sections": [{"template": "promises", "position": 1}]});
    client.post("/api/v2/themes", "demo-theme", &theme).await?;
    Ok(())
}

fn text(english: &str, chinese: &str) -> Value {
    json!({"default": english, "zh-CN": chinese})
}

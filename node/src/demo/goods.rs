//! The products of the demo shop.

use std::collections::BTreeMap;

use agora_client::Client;
use anyhow::Context;
use bytes::Bytes;
use http::Method;
use serde_json::{Value, json};

use super::{CURRENCY, rules::TAX_CLASS};

/// One product with its texts in English and Chinese.
struct Goods {
    /// Beginning of the codes of its SKUs.
    code: &'static str,
    /// WebP.
    picture: &'static [u8],
    category: &'static str,
    title: &'static str,
    chinese: &'static str,
    about: &'static str,
    about_chinese: &'static str,
    variants: &'static [Variant],
}

struct Variant {
    /// Size, or empty if there is only one variant.
    option: &'static str,
    /// In minor units.
    price: i64,
    on_hand: u32,
}

/// The products as they were created.
pub struct DemoGoods {
    /// Code and id of each SKU that has stock.
    pub skus: Vec<(String, String)>,
    /// Id and Chinese texts of each product and category.
    pub translations: Vec<(String, Value)>,
}

/// One of [`DemoGoods::skus`].
pub struct DemoOffer {
    pub code: String,
    pub name: String,
    /// In minor units.
    pub price: i64,
    pub is_taxed: bool,
}

/// Names in English and Chinese.
const CATEGORIES: [(&str, &str); 3] = [("Tea", "茶叶"), ("Teaware", "茶具"), ("Gifts", "礼盒")];
/// Code of the product that is on sale, and its price in minor units.
const SALE: (&str, i64) = ("MAT", 6_800);
/// Code of the product that has a recommended price, and that price in minor units.
const RECOMMENDED: (&str, i64) = ("KET", 69_800);
/// The formatted end of the first product's description, in English and Chinese.
const BREWING: [&str; 2] = [
    "\n\n## How to brew it\n\n- **3 g** for 150 ml\n- Water at **80 °C**\n- One minute; the leaves last for three cups",
    "\n\n## 冲泡方法\n\n- 每 150 毫升用茶 **3 克**\n- 水温 **80 °C**\n- 冲泡一分钟，可续三泡",
];

const GOODS: &[Goods] = &[
    Goods {
        code: "GRN",
        picture: include_bytes!("pictures/tin-green.webp"),
        category: "Tea",
        title: "Spring bud green tea",
        chinese: "春芽绿茶",
        about: "Picked before the rains; chestnut and pea shoots",
        about_chinese: "明前采摘，栗香与豆苗香",
        variants: &[
            Variant { option: "50 g", price: 6800, on_hand: 412 },
            Variant { option: "100 g", price: 12800, on_hand: 236 },
            Variant { option: "250 g", price: 29800, on_hand: 41 },
        ],
    },
    Goods {
        code: "WHC",
        picture: include_bytes!("pictures/cake-white.webp"),
        category: "Tea",
        title: "Aged white tea cake from the 2012 spring harvest, wrapped in bamboo leaf and numbered by hand",
        chinese: "2012 年春茶老白茶饼，竹叶包裹，手工编号，限量发行",
        about: "Dates, honey and old wood; one cake in 500",
        about_chinese: "枣香、蜜香与陈木香，限量 500 饼",
        variants: &[Variant { option: "357 g", price: 88800, on_hand: 12 }],
    },
    Goods {
        code: "RPC",
        picture: include_bytes!("pictures/cake-dark.webp"),
        category: "Tea",
        title: "Dark tea cake, seven years old",
        chinese: "七年陈黑茶饼",
        about: "Round, earthy, never bitter",
        about_chinese: "醇厚顺滑，不苦不涩",
        variants: &[
            Variant { option: "200 g", price: 16800, on_hand: 88 },
            Variant { option: "357 g", price: 26800, on_hand: 54 },
        ],
    },
    Goods {
        code: "BLK",
        picture: include_bytes!("pictures/tin-red.webp"),
        category: "Tea",
        title: "South slope black tea",
        chinese: "南坡红茶",
        about: "Malt, orange peel, a long finish",
        about_chinese: "麦芽与橙皮香，回甘悠长",
        variants: &[
            Variant { option: "50 g", price: 5800, on_hand: 304 },
            Variant { option: "100 g", price: 10800, on_hand: 187 },
        ],
    },
    Goods {
        code: "JAS",
        picture: include_bytes!("pictures/tin-gold.webp"),
        category: "Tea",
        title: "Jasmine pearls",
        chinese: "茉莉龙珠",
        about: "Scented five nights with fresh flowers",
        about_chinese: "五窨鲜花，花香入骨",
        variants: &[
            Variant { option: "50 g", price: 7800, on_hand: 6 },
            Variant { option: "100 g", price: 14800, on_hand: 0 },
        ],
    },
    Goods {
        code: "ROC",
        picture: include_bytes!("pictures/tin-blue.webp"),
        category: "Tea",
        title: "Cliff oolong, medium roast",
        chinese: "中火岩韵乌龙",
        about: "Mineral, plum, warm spice",
        about_chinese: "岩韵、梅子与暖香",
        variants: &[
            Variant { option: "50 g", price: 9800, on_hand: 143 },
            Variant { option: "100 g", price: 18800, on_hand: 72 },
        ],
    },
    Goods {
        code: "DAY",
        picture: include_bytes!("pictures/pouch.webp"),
        category: "Tea",
        title: "Everyday oolong, loose",
        chinese: "日常乌龙散茶",
        about: "For the big pot, all day long",
        about_chinese: "大壶泡，喝一天",
        variants: &[
            Variant { option: "250 g", price: 6900, on_hand: 520 },
            Variant { option: "1 kg", price: 23900, on_hand: 61 },
        ],
    },
    Goods {
        code: "MAT",
        picture: include_bytes!("pictures/pouch-green.webp"),
        category: "Tea",
        title: "Stone-ground matcha for the kitchen",
        chinese: "厨房石磨抹茶",
        about: "Cakes, milk and ice cream",
        about_chinese: "适合蛋糕、牛奶与冰淇淋",
        variants: &[Variant { option: "100 g", price: 8800, on_hand: 96 }],
    },
    Goods {
        code: "GAI",
        picture: include_bytes!("pictures/gaiwan.webp"),
        category: "Teaware",
        title: "Lidded cup with a blue line",
        chinese: "青线盖碗",
        about: "Thin porcelain, 120 ml",
        about_chinese: "薄胎瓷，120 毫升",
        variants: &[Variant { option: "", price: 12900, on_hand: 64 }],
    },
    Goods {
        code: "POT",
        picture: include_bytes!("pictures/pot.webp"),
        category: "Teaware",
        title: "Red clay teapot",
        chinese: "红泥茶壶",
        about: "One pour, no drip; 180 ml",
        about_chinese: "出水利落，180 毫升",
        variants: &[
            Variant { option: "180 ml", price: 46800, on_hand: 17 },
            Variant { option: "260 ml", price: 52800, on_hand: 9 },
        ],
    },
    Goods {
        code: "PTD",
        picture: include_bytes!("pictures/pot-dark.webp"),
        category: "Teaware",
        title: "Dark clay teapot",
        chinese: "黑泥茶壶",
        about: "For dark teas; 220 ml",
        about_chinese: "适合黑茶，220 毫升",
        variants: &[Variant { option: "", price: 49800, on_hand: 5 }],
    },
    Goods {
        code: "BOW",
        picture: include_bytes!("pictures/bowl.webp"),
        category: "Teaware",
        title: "Tea bowl, night glaze",
        chinese: "夜釉茶碗",
        about: "Each one different",
        about_chinese: "每只都不同",
        variants: &[Variant { option: "", price: 18800, on_hand: 31 }],
    },
    Goods {
        code: "BWW",
        picture: include_bytes!("pictures/bowl-white.webp"),
        category: "Teaware",
        title: "Tea bowl, milk glaze",
        chinese: "乳白釉茶碗",
        about: "Wide, for whisking",
        about_chinese: "宽口，便于击拂",
        variants: &[Variant { option: "", price: 16800, on_hand: 44 }],
    },
    Goods {
        code: "WSK",
        picture: include_bytes!("pictures/whisk.webp"),
        category: "Teaware",
        title: "Bamboo whisk, 80 tines",
        chinese: "竹茶筅，八十本立",
        about: "Cut from a single piece",
        about_chinese: "整竹手工劈制",
        variants: &[Variant { option: "", price: 7900, on_hand: 0 }],
    },
    Goods {
        code: "GLS",
        picture: include_bytes!("pictures/glass.webp"),
        category: "Teaware",
        title: "Double-wall glass",
        chinese: "双层玻璃杯",
        about: "Hot tea, cool hands",
        about_chinese: "茶热手不烫",
        variants: &[Variant { option: "Set of 2", price: 9900, on_hand: 158 }],
    },
    Goods {
        code: "KET",
        picture: include_bytes!("pictures/kettle.webp"),
        category: "Teaware",
        title: "Cast iron kettle",
        chinese: "铸铁水壶",
        about: "Keeps its heat for an hour",
        about_chinese: "保温一小时",
        variants: &[Variant { option: "1.1 l", price: 62800, on_hand: 8 }],
    },
    Goods {
        code: "BOX",
        picture: include_bytes!("pictures/box.webp"),
        category: "Gifts",
        title: "Gift box, two teas and a cup",
        chinese: "双茶一盏礼盒",
        about: "Wrapped, with your words on a card",
        about_chinese: "包装精美，可附手写卡片",
        variants: &[Variant { option: "", price: 32800, on_hand: 73 }],
    },
    Goods {
        code: "SET",
        picture: include_bytes!("pictures/sampler.webp"),
        category: "Gifts",
        title: "Tasting set, four small tins",
        chinese: "四味品鉴小罐",
        about: "One evening, four hills",
        about_chinese: "一晚尝遍四座山",
        variants: &[Variant { option: "", price: 15800, on_hand: 112 }],
    },
    Goods {
        code: "LSG",
        picture: include_bytes!("pictures/leaves.webp"),
        category: "Tea",
        title: "Green leaf by weight",
        chinese: "散装绿茶",
        about: "Fresh each week",
        about_chinese: "每周新到",
        variants: &[Variant { option: "100 g", price: 4800, on_hand: 260 }],
    },
    Goods {
        code: "TWG",
        picture: include_bytes!("pictures/leaves-dark.webp"),
        category: "Tea",
        title: "Roasted twig tea",
        chinese: "焙火茎茶",
        about: "Hardly any caffeine",
        about_chinese: "几乎不含咖啡因",
        variants: &[Variant { option: "100 g", price: 3900, on_hand: 0 }],
    },
];

/// Returns the ids of the categories by name.
pub async fn create_categories(client: &Client) -> anyhow::Result<BTreeMap<&'static str, String>> {
    let mut categories = BTreeMap::new();
    for (name, _) in CATEGORIES {
        let (key, body) = (format!("demo-category-{name}"), json!({ "name": name }));
        categories.insert(name, client.post("/api/v2/categories", &key, &body).await?.id()?);
    }
    Ok(categories)
}

/// Returns the request that creates a service, which has neither stock nor a parcel.
fn tasting() -> Value {
    let price = json!({"amount": 8_800, "currency": CURRENCY});
    json!({
        "title": "Online tea tasting",
        "description": "One hour with our tea master, by video call.",
        "seo_title": "Chinese tea tasting, live online",
        "seo_description": "Learn to brew and taste Chinese tea in a video call of one hour.",
        "status": "ACTIVE",
        "tags": ["线上品茶课"],
        "variants": [{"code": "TASTING-1", "price": price, "counts_stock": false, "needs_shipping": false}],
    })
}

pub async fn create(client: &Client, categories: &BTreeMap<&str, String>) -> anyhow::Result<DemoGoods> {
    let tasting = client.post("/api/v2/products", "demo-product-TASTING", &tasting()).await?.id()?;
    let mut translations = vec![(tasting, json!({"name": "线上品茶课", "description": "与茶艺师视频交流一小时。"}))];
    for (name, chinese) in CATEGORIES {
        translations.extend(categories.get(name).map(|id| (id.clone(), json!({"name": chinese}))));
    }

    let is_everyday =
        |tea: &String| format!("'{tea}' in line.product.category_ids and line.variant.price_minor < 10000");
    let everyday = json!({"name": "Everyday leaves", "condition": categories.get("Tea").map(is_everyday)});
    let everyday = client.post("/api/v2/categories", "demo-category-everyday", &everyday).await?.id()?;
    translations.push((everyday, json!({"name": "日常口粮"})));

    let mut skus = Vec::new();
    let mut gifts = Vec::new();
    // The shop shows the newest products first.
    for goods in GOODS.iter().rev() {
        let category = categories.get(goods.category);
        let picture = upload(client, goods.code, goods.picture).await?;
        let key = format!("demo-product-{}", goods.code);
        let mut body = goods.body(category, &picture);
        if goods.code == "GRN" {
            let leaves = upload(client, "green-leaves", include_bytes!("pictures/leaves.webp")).await?;
            let garden = upload(client, "garden", include_bytes!("pictures/garden.webp")).await?;
            body["media"] =
                json!([body["media"][0], {"hash": leaves, "alt": "Dry leaves"}, {"hash": garden, "alt": "The garden"}]);
        }
        if goods.code == "PTD" {
            let maker = json!({
                "name": "Dingshu Clay Studio", "postal_address": "8 Kiln Lane, 214221 Yixing, China",
                "electronic_address": "studio@example.com", "country": "CN",
            });
            body["manufacturer_id"] =
                client.post("/api/v2/manufacturers", "demo-manufacturer", &maker).await?.id()?.into();
        }
        let created = client.post("/api/v2/products", &key, &body).await?;
        translations.push((created.id()?, goods.translation()));
        if goods.category == "Gifts" {
            gifts.push(created.id()?);
        }
        let variants = created.body["variants"].as_array().context("the response contains no variants")?;
        for (at, variant) in variants.iter().enumerate() {
            let id = variant["sku_id"].as_str().context("a variant has no SKU")?;
            skus.insert(at, (goods.sku_code(at), id.to_owned()));
        }
    }

    // The oldest gift comes first, unlike in a category that is not sorted by hand.
    let path = format!("/api/v2/categories/{}", categories.get("Gifts").context("there is no category of gifts")?);
    client.patch(&path, "demo-gifts-order", "*", &json!({"product_order": gifts})).await?.success()?;
    Ok(DemoGoods { skus, translations })
}

/// Stores [`DemoGoods::translations`].
pub async fn translate(client: &Client, translations: &[(String, Value)]) -> anyhow::Result<()> {
    for (id, texts) in translations {
        client.put(&format!("/api/v2/translations/{id}/zh-CN"), &format!("demo-chinese-{id}"), texts).await?;
    }
    Ok(())
}

/// Sets costs between 40 and 58 % of the prices. The last SKU has none, so that the stock report says so.
pub async fn set_costs(client: &Client, skus: &[(String, String)]) -> anyhow::Result<()> {
    for (percent, ((code, id), offer)) in
        [40, 46, 52, 58].into_iter().cycle().zip(skus.iter().zip(offers()).rev().skip(1))
    {
        let body = json!({"unit_cost": {"amount": offer.price * percent / 100, "currency": CURRENCY}});
        client.put(&format!("/api/v2/stock/costs/{id}"), &format!("demo-cost-{code}"), &body).await?;
    }
    Ok(())
}

/// Returns [`DemoGoods::skus`] in their order.
pub fn offers() -> Vec<DemoOffer> {
    let offers = GOODS.iter().flat_map(|goods| {
        goods.variants.iter().enumerate().map(move |(at, variant)| DemoOffer {
            code: goods.sku_code(at),
            name: if goods.has_options() { format!("{}, {}", goods.title, variant.option) } else { goods.title.into() },
            price: variant.price,
            is_taxed: goods.is_taxed(),
        })
    });
    offers.collect()
}

/// Uploads a WebP file. Returns its hash.
pub async fn upload(client: &Client, name: &str, picture: &'static [u8]) -> anyhow::Result<String> {
    let (path, key) = (format!("/api/v2/files?name={name}.webp"), format!("demo-picture-{name}"));
    let file = client.upload(&path, &key, "image/webp", Bytes::from_static(picture)).await?;
    let hash = file.body["hash"].as_str().context("the response contains no hash")?;
    Ok(hash.to_owned())
}

/// Lets a few people wait for each variant without stock.
pub async fn request_sold_out(client: &Client, skus: &[(String, String)]) -> anyhow::Result<()> {
    let names = ["ada", "bo", "chen", "dana", "emil"];
    let sold_out = GOODS.iter().flat_map(|goods| {
        let empty = goods.variants.iter().enumerate().filter(|(_, variant)| variant.on_hand == 0);
        empty.map(move |(at, _)| goods.sku_code(at))
    });
    let codes: Vec<String> = sold_out.collect();
    let ids: Vec<&String> = skus.iter().filter(|(code, _)| codes.contains(code)).map(|(_, id)| id).collect();
    for (at, id) in ids.into_iter().enumerate() {
        for name in &names[at.min(2) * 2..] {
            let body = json!({"sku_id": id, "email": format!("{name}@example.com")});
            // A refusal is no error: the shop may have no channel.
            client.send(Method::POST, "/api/v2/stock/requests", None, Some(&body)).await?;
        }
    }
    Ok(())
}

impl Goods {
    fn sku_code(&self, at: usize) -> String {
        format!("{}-{}", self.code, at + 1)
    }

    fn is_taxed(&self) -> bool {
        self.category != "Tea"
    }

    fn has_options(&self) -> bool {
        self.variants.iter().any(|variant| !variant.option.is_empty())
    }

    /// Returns the description in English and Chinese, as Markdown.
    fn descriptions(&self) -> [String; 2] {
        let [more, more_chinese] = if self.code == GOODS[0].code { BREWING } else { [""; 2] };
        [format!("{}{more}", self.about), format!("{}{more_chinese}", self.about_chinese)]
    }

    fn translation(&self) -> Value {
        let mut options = Vec::from_iter(self.has_options().then(|| json!({"option": "Size", "text": "规格"})));
        if self.variants[0].option == "Set of 2" {
            options.push(json!({"option": "Size", "value": "Set of 2", "text": "两只装"}));
        }
        let [_, description] = self.descriptions();
        json!({"name": self.chinese, "description": description, "options": options})
    }

    /// Returns the request that creates the product.
    fn body(&self, category: Option<&String>, picture: &str) -> Value {
        let (has_options, [description, _]) = (self.has_options(), self.descriptions());
        let variant = |(at, variant): (usize, &Variant)| {
            json!({
                "code": self.sku_code(at),
                "price": {"amount": variant.price, "currency": CURRENCY},
                "on_hand": variant.on_hand,
                "content": (self.code == "DAY").then_some(variant.option),
                "options": if has_options { vec![variant.option] } else { Vec::new() },
            })
        };
        let mut body = json!({
            "title": self.title,
            "description": description,
            "description_format": "MARKDOWN",
            "status": "ACTIVE",
            "category_ids": category.into_iter().collect::<Vec<_>>(),
            "tax_class": self.is_taxed().then_some(TAX_CLASS),
            "tags": [self.chinese],
            "media": [{"hash": picture, "alt": self.title}],
            "options": if has_options { vec!["Size"] } else { Vec::new() },
            "variants": self.variants.iter().enumerate().map(variant).collect::<Vec<_>>(),
        });
        if self.code == SALE.0 {
            body["variants"][0]["sale"] = json!({"price": {"amount": SALE.1, "currency": CURRENCY}});
        }
        if self.code == RECOMMENDED.0 {
            body["variants"][0]["compare_at_minor"] = json!(RECOMMENDED.1);
            body["variants"][0]["compare_at_kind"] = json!("RECOMMENDED");
        }
        body
    }
}

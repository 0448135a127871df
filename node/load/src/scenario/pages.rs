//! `agora bench pages`: fills a shop with a catalogue and a full look, and reads its pages as a browser does.
//!
//! Addresses are drawn at random. A node keeps the lists that were read last, so one kind of page is a list that it does not have.

use std::{rc::Rc, time::Duration};

use agora_client::Client;
use anyhow::{Context, ensure};
use futures_util::future::try_join_all;
use serde_json::{Value, json};

use super::{Prepared, reads::read};
use crate::{
    args::PagesArgs,
    dice::Dice,
    engine::{Script, Verdict},
    ground::Ground,
    request::Request,
};

const OPS: &[&str] = &[
    "home",
    "category",
    "sorted",
    "filtered",
    "late page",
    "search",
    "new list",
    "product",
    "250 variants",
    "long page",
];
const COLOURS: [&str; 10] = ["Red", "Blue", "Green", "Black", "White", "Grey", "Navy", "Olive", "Sand", "Plum"];
const GOODS: [&str; 7] = ["shirt", "jacket", "dress", "scarf", "sweater", "coat", "skirt"];
const FABRICS: [&str; 6] = ["Linen", "Cotton", "Wool", "Silk", "Denim", "Hemp"];
/// Categories at the top, and below each of them. The first one has half of all products.
const CATEGORIES: usize = 8;
/// The newest products have the most variants that a product can have, and fill the first page of lists.
const LARGE_PRODUCTS: usize = 24;
const LARGE_VARIANTS: usize = 250;
const SKUS_MAX: usize = 1_000_000;
/// Number of products that are created at the same time.
const WRITERS: usize = 16;
/// Maximum time in which a node indexes the products.
const READY_TIMEOUT: Duration = Duration::from_secs(60);

/// Creates the shop, and the addresses of each kind of page.
pub async fn prepare(args: &PagesArgs, ground: &Ground) -> anyhow::Result<Prepared> {
    let skus_min = (LARGE_PRODUCTS + 2) * LARGE_VARIANTS;
    ensure!((skus_min..=SKUS_MAX).contains(&args.skus), "--skus {}: give {skus_min} to {SKUS_MAX}", args.skus);
    ensure!((1..=LARGE_VARIANTS).contains(&args.variants), "--variants {}: give 1 to {LARGE_VARIANTS}", args.variants);
    let (shop, run) = (ground.shop()?, ground.run.as_str());
    let small = (args.skus - LARGE_PRODUCTS * LARGE_VARIANTS).div_ceil(args.variants);
    ground.console.progress(&format!("creating {} products …", small + LARGE_PRODUCTS));

    let (mut tops, mut leaves, mut menu) = (Vec::new(), Vec::new(), Vec::new());
    for top in 0..CATEGORIES {
        let id = create(&shop, "categories", &format!("{run}-c{top}"), json!({"name": format!("Range {top}")})).await?;
        let mut children = Vec::new();
        for leaf in 0..CATEGORIES {
            let body = json!({"name": format!("Line {leaf}"), "parent_id": id});
            let child = create(&shop, "categories", &format!("{run}-c{top}-{leaf}"), body).await?;
            children.push(json!({"link": child}));
            leaves.push(child);
        }
        menu.push(json!({"link": id, "children": children}));
        tops.push(id);
    }
    let write = async |number: usize| {
        let variants = if number < small { args.variants } else { LARGE_VARIANTS };
        let among = if number.is_multiple_of(2) || number >= small { CATEGORIES } else { leaves.len() };
        let body = product(run, number, variants, &leaves[number / 2 % among]);
        create(&shop, "products", &format!("{run}-p{number}"), body).await
    };
    let mut ids = Vec::new();
    for numbers in Vec::from_iter(0..small + LARGE_PRODUCTS).chunks(WRITERS) {
        ids.extend(try_join_all(numbers.iter().map(|number| write(*number))).await?);
    }
    let code = run.to_uppercase();
    let sale = json!({"code": code, "type": "PERCENT", "off_bps": 1_000, "scope": {"category_ids": [tops[0]]}});
    create(&shop, "promotions", &format!("{run}-sale"), sale).await?;
    let page = json!({"title": "Terms", "slug": run, "status": "PUBLISHED", "body": prose(99_000)});
    let page = create(&shop, "pages", &format!("{run}-page"), page).await?;
    let look = json!({
        "header_menu": menu,
        "footer_menu": [{"link": page}, {"link": ids[small]}],
        "footer_text": {"default": prose(500)},
        "sections": [
            {"kind": "PICTURE", "text": {"default": prose(500)}},
            {"kind": "CATEGORIES", "limit": CATEGORIES},
            {"kind": "PRODUCTS", "limit": 24},
            {"kind": "TEXT", "text": {"default": prose(1_800)}},
            {"kind": "PRODUCTS", "limit": 16, "category_id": tops[1]},
        ],
    });
    shop.put("/api/v2/config/look", &format!("{run}-look"), &look).await?;
    // Each node has the look and has indexed the products.
    for endpoint in &ground.cluster.endpoints {
        let node = Client::new(vec![endpoint.clone()], Some(&ground.cluster.shop_key), READY_TIMEOUT)?.while_starting();
        node.get("/api/v2/config/look").await?;
        node.get("/api/v2/search/products?sort=price").await?;
    }

    let large = format!("/c/range-0-{}", tops[0].strip_prefix("cat_").context("a category has no id")?);
    let words = || FABRICS.iter().flat_map(|fabric| GOODS.map(|good| format!("/search?q={fabric}+{good}")));
    let filtered = |(at, colour): (usize, &&str)| {
        format!("{large}?filter=Colour:{colour}&filter=Fabric:{}&available=1&price_max={}", FABRICS[at % 6], 60 + at)
    };
    let addresses = Rc::new([
        vec!["/".to_owned()],
        vec![large.clone()],
        vec![format!("{large}?sort=price"), format!("{large}?sort=-price")],
        COLOURS.iter().enumerate().map(filtered).collect(),
        ids[small / 4..small].iter().map(|id| format!("{large}?after={id}")).collect(),
        words().chain(GOODS.map(|good| format!("/search?q={good}"))).collect(),
        (0..100_000).map(|at| format!("{large}?price_max={}", 1_000 + at)).collect(),
        (0..small).map(|number| format!("/p/{run}-{number}")).collect(),
        (small..ids.len()).map(|number| format!("/p/{run}-{number}")).collect(),
        vec![format!("/pages/{run}")],
    ]);
    let script = |number: usize| {
        let dice = Dice::new(ground.seed.wrapping_add(number as u64));
        Box::new(PageReader { addresses: Rc::clone(&addresses), dice }) as Box<dyn Script>
    };
    let scripts = (0..args.load.connections).map(script).collect();
    Ok(Prepared { unit: "page", ops: OPS, writes: &[], scripts, rate: args.load.rate, ends: false })
}

/// Returns the id of the new object.
pub async fn create(shop: &Client, kinds: &str, key: &str, body: Value) -> anyhow::Result<String> {
    shop.post(&format!("/api/v2/{kinds}"), key, &body).await?.id()
}

fn product(run: &str, number: usize, variants: usize, category: &str) -> Value {
    let colours = if variants > 30 { COLOURS.len() } else { 3 };
    let variant = |at: usize| {
        json!({
            "code": format!("{run}-{number}-{at}"),
            "price": {"amount": 1_000 + number * 37 % 9_000 + at * 10, "currency": "CNY"},
            "on_hand": (number + at) % 5 * 10,
            "options": [COLOURS[(number / 3 + at % colours) % COLOURS.len()], (34 + at / colours).to_string()],
        })
    };
    let fabric = FABRICS[number / 7 % FABRICS.len()];
    json!({
        "title": format!("{fabric} {} {number}", GOODS[number % GOODS.len()]),
        "slug": format!("{run}-{number}"),
        "status": "ACTIVE",
        "description": prose(600),
        "description_format": "MARKDOWN",
        "category_ids": [category],
        "attributes": {"Fabric": fabric, "Brand": format!("Maker {}", number % 41)},
        "options": ["Colour", "Size"],
        "variants": Vec::from_iter((0..variants).map(variant)),
    })
}

/// Returns Markdown of at most `chars` characters. Random words keep it from being compressed too easily.
fn prose(chars: usize) -> String {
    let (mut text, mut dice) = (String::new(), Dice::new(chars as u64));
    while text.len() + 20 < chars {
        let word = [COLOURS[dice.below(10)], GOODS[dice.below(7)], FABRICS[dice.below(6)]][dice.below(3)];
        text.push_str(&match dice.below(40) {
            0 => format!("{word}.\n\n"),
            1 => format!("**{word}** "),
            2..20 => format!("{word}{} ", dice.below(100)),
            _ => format!("{word} "),
        });
    }
    text
}

struct PageReader {
    /// For each of [`OPS`].
    addresses: Rc<[Vec<String>; OPS.len()]>,
    dice: Dice,
}

impl Script for PageReader {
    fn next(&mut self, request: &mut Request) -> Option<usize> {
        let op = self.dice.below(OPS.len());
        let addresses = &self.addresses[op];
        let address = addresses[self.dice.below(addresses.len())].as_str();
        request.begin("GET", &[address]).header("Accept-Encoding", "gzip");
        Some(op)
    }

    fn answered(&mut self, status: u16, _body: &[u8]) -> Verdict {
        Verdict::end(read(status))
    }
}

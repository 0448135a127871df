//! Files of products, stock and prices.

use std::{
    collections::{BTreeMap, BTreeSet},
    io,
};

use agora_actors::ReadView;
use agora_api_base::{
    endpoint::Call,
    kinds::SkuCost,
    request::{as_of, headers::Reading},
    response::{
        download::{download, table_format},
        problem::ApiResult,
        reply::Reply,
        time::ShopZone,
    },
    shared::settings::settings_in,
    web::shop_address,
};
use agora_domain::{
    Document, Money, Sku, SkuId, Uid,
    catalogue::{Category, CategoryStatus, Manufacturer, PriceList, Product, ProductStatus, Translation, sku_name},
    document::{DocumentId, ListKey},
    fields::{FieldOwner, OwnFields},
    id::PrefixedId,
    markdown::{move_pictures, picture_at},
    people::Permission,
    shop::ShopLanguage,
    stock::{Location, SafetyMode, SafetyPolicy, SkuPolicy},
};
use agora_files::{
    ImportedCategory, ImportedPolicy, ImportedProduct, ImportedSafety, ImportedVariant, PriceTag, Visibility,
    category_levels, category_path,
    export::{PriceFile, PriceRow, ProductFile, ProductLayout, StockFile, StockRow, plain_fields_of},
    field_cells,
};
use agora_tables::TableFormat;

/// Number of SKUs that are read at once.
const PAGE: usize = 200;
/// Maximum number of levels of a category, as a limit for damaged data.
const LEVELS_MAX: usize = 32;

type CategoryId = DocumentId<Category>;

/// `GET /exports/products`
pub async fn products(call: Call) -> ApiResult<Reply> {
    let query = call.query()?;
    let is_shopify = query.get("format") == Some("shopify");
    let format = if is_shopify { TableFormat::Csv { has_mark: false } } else { table_format(&query)? };
    let is_complete = query.read_switch("complete", "SKUs without a product, and categories")?;
    let rows = call.view(Reading::Many).await?;
    let layout = match is_shopify {
        true => ProductLayout::Shopify { currency: settings_in(&rows, &call.api.shop)?.currency },
        false => ProductLayout::Agora,
    };
    let has_stock = call.may(Permission::StockRead);
    let languages = Vec::from_iter(call.api.languages().ids());
    let has_settings = call.may(Permission::SettingsRead);
    let address = shop_address(&call.headers).unwrap_or_default();
    download(&call, rows, "products", format, move |rows, output| {
        let fields = rows.own_fields().map_err(io::Error::other)?;
        let keys = fields.keys(&FieldOwner::CATALOGUE);
        let mut file = ProductFile::with_fields(output, format, layout, keys)?;
        let mut shop = ExportedShop { rows, fields: &fields, categories: BTreeMap::new(), has_stock, address };
        for id in rows.document_ids::<Product>(ListKey::ALL, None, false) {
            let document = rows.document(id.map_err(io::Error::other)?).map_err(io::Error::other)?;
            if let Some(document) = document {
                file.write(&shop.product(&document)?)?;
            }
        }
        if is_complete && layout == ProductLayout::Agora {
            each_sku(rows, |sku| match rows.product_of(sku.id).map_err(io::Error::other)? {
                Some(_) => Ok(()),
                None => file.write(&shop.bare_sku(sku)?),
            })?;
            for category in shop.all_categories()? {
                file.write_category(&category)?;
            }
            for field in fields.0.values().filter(|field| has_settings && !field.archived) {
                file.write_field(field)?;
            }
            for language in &languages {
                shop.write_translations(&mut file, *language)?;
            }
        }
        file.finish()
    })
    .await
}

/// Reads products in the form in which files contain them.
struct ExportedShop<'a> {
    rows: &'a ReadView,
    fields: &'a OwnFields,
    /// Paths such as `Tea > Green`, each with the paths of its hidden levels.
    categories: BTreeMap<Uid, (String, Vec<String>)>,
    has_stock: bool,
    /// Scheme and host, for the addresses of pictures.
    address: String,
}

impl ExportedShop<'_> {
    fn category(&mut self, id: CategoryId) -> io::Result<(String, Vec<String>)> {
        if let Some(path) = self.categories.get(&id.uid()) {
            return Ok(path.clone());
        }
        let (mut names, mut hidden, mut next) = (Vec::new(), Vec::new(), Some(id));
        while let Some(at) = next.filter(|_| names.len() < LEVELS_MAX) {
            let document = self.rows.document(at).map_err(io::Error::other)?;
            let Some(document) = document else { break };
            let category: Category = document.read().map_err(io::Error::other)?;
            hidden.extend((category.status == CategoryStatus::Hidden).then_some(names.len()));
            names.push(category.name);
            next = category.parent_id;
        }
        names.reverse();
        let hidden: Vec<String> = hidden.iter().map(|below| category_path(&names[..names.len() - below])).collect();
        let path = (category_path(&names), hidden);
        self.categories.insert(id.uid(), path.clone());
        Ok(path)
    }

    /// Returns the categories level by level, so that an import creates siblings in their order.
    fn all_categories(&mut self) -> io::Result<Vec<ImportedCategory>> {
        let (rows, mut all) = (self.rows, Vec::new());
        for id in rows.document_ids::<Category>(ListKey::ALL, None, false) {
            let id = id.map_err(io::Error::other)?;
            let Some(category) = rows.content::<Category>(id.uid()).map_err(io::Error::other)? else { continue };
            let (is_hidden, schedule) = (category.status == CategoryStatus::Hidden, category.schedule);
            let field_cells = field_cells(self.fields, FieldOwner::Category, &category.fields, &self.address);
            let picture = category.picture.map(|picture| (self.picture(&picture.hash), picture.alt));
            let mut product_order = Vec::new();
            for product in &category.product_order {
                product_order.extend(self.slug(product.uid())?);
            }

            let mut condition_skus = Vec::new();
            let words = category.condition.iter().flat_map(|source| source.split(['"', '\'']));
            for named in words.filter_map(|word| SkuId::parse_prefixed(word).ok()) {
                let sku = rows.sku(named).map_err(io::Error::other)?;
                condition_skus.extend(sku.map(|sku| (sku.terms.code.clone(), named.to_string())));
            }

            all.push(ImportedCategory {
                external_id: id.to_string(),
                place: (0, 0),
                path: self.category(id)?.0,
                is_hidden,
                schedule,
                field_cells,
                description: category.description,
                condition: category.condition,
                condition_skus,
                product_order,
                picture,
            });
        }
        all.sort_by_cached_key(|category| category_levels(&category.path).len());
        Ok(all)
    }

    /// Returns what a SKU says about its variant.
    fn variant(&self, sku: &Sku, counts_stock: bool) -> io::Result<ImportedVariant> {
        let mut variant = ImportedVariant::new((0, 0), sku.terms.code.clone(), PriceTag(sku.terms.price));
        (variant.sellable, variant.is_tracked) = (sku.terms.sellable, counts_stock);
        if self.has_stock && counts_stock {
            variant.on_hand = Some(sku.on_hand_units);
            for stock in sku.locations().iter().filter(|stock| stock.on_hand > 0) {
                let Some(id) = stock.location.document() else { continue };
                let location = self.rows.content::<Location>(id).map_err(io::Error::other)?;
                variant.located.extend(location.map(|location| (location.code, stock.on_hand)));
            }
        }
        let policy = self.rows.content::<SkuPolicy>(sku.id.0).map_err(io::Error::other)?;
        if let Some(SkuPolicy { purchase_cap_per_user, backorder_cap, presale_quota, bundle: components }) = policy {
            let mut bundle = Vec::new();
            for component in components {
                let sku = self.rows.sku(component.sku_id).map_err(io::Error::other)?;
                bundle.extend(sku.map(|sku| (sku.terms.code.clone(), component.quantity)));
            }
            variant.policy =
                Some(Box::new(ImportedPolicy { purchase_cap_per_user, backorder_cap, presale_quota, bundle }));
        }
        if self.has_stock {
            variant.safety = self.safety(sku.id)?.map(Box::new);
            let cost = self.rows.content::<SkuCost>(SkuCost::id_of(sku.id)).map_err(io::Error::other)?;
            variant.cost = cost.and_then(|cost| cost.unit_cost).map(PriceTag);
        }
        Ok(variant)
    }

    fn safety(&self, sku: SkuId) -> io::Result<Option<ImportedSafety>> {
        let policy = self.rows.content::<SafetyPolicy>(SafetyPolicy::id_of(sku)).map_err(io::Error::other)?;
        let Some(policy) = policy else { return Ok(None) };
        let mut levels = Vec::new();
        for level in policy.locations.iter().filter(|_| policy.mode == SafetyMode::Manual) {
            let code = match level.location_id.document() {
                Some(id) => self.rows.content::<Location>(id).map_err(io::Error::other)?.map(|location| location.code),
                None => Some(level.location_id.to_string()),
            };
            levels.extend(code.map(|code| (code, level.quantity)));
        }
        let SafetyPolicy { low_threshold, service_level, lead_time_days, window_days, quantity_max, .. } = policy;
        Ok(Some(ImportedSafety { levels, low_threshold, service_level, lead_time_days, window_days, quantity_max }))
    }

    fn bare_sku(&self, sku: &Sku) -> io::Result<ImportedProduct> {
        Ok(ImportedProduct {
            external_id: sku.id.to_string(),
            plain_fields: plain_fields_of(&Product::default(), None),
            title: sku.terms.name.clone(),
            status: Visibility::Active,
            hidden: !self.rows.is_listed(sku.id).map_err(io::Error::other)?,
            variants: vec![self.variant(sku, true)?],
            is_bare_sku: true,
            ..ImportedProduct::default()
        })
    }

    fn slug(&self, product: Uid) -> io::Result<Option<String>> {
        Ok(self.rows.content::<Product>(product).map_err(io::Error::other)?.map(|product| product.slug))
    }

    fn write_translations(&mut self, file: &mut ProductFile<impl io::Write>, language: ShopLanguage) -> io::Result<()> {
        let rows = self.rows;
        for id in rows.document_ids::<Translation>(Translation::listed(language), None, false) {
            let texts = rows
                .content::<Translation>(id.map_err(io::Error::other)?.uid())
                .map_err(io::Error::other)?
                .unwrap_or_default();
            let name = match (texts.category(), texts.object()) {
                (Some(category), _) => Some(self.category(category.into())?.0),
                (None, Some(product)) => self.slug(product)?,
                (None, None) => None,
            };
            if let Some(name) = name {
                file.write_translation(&name, &texts)?;
            }
        }
        Ok(())
    }

    fn picture(&self, hash: &str) -> String {
        format!("{}/media/{hash}", self.address)
    }

    fn product(&mut self, document: &Document) -> io::Result<ImportedProduct> {
        let mut product: Product = document.read().map_err(io::Error::other)?;
        let mut variants = Vec::with_capacity(product.variants.len());
        let paused: Vec<_> = product.paused_skus().collect();
        for variant in std::mem::take(&mut product.variants) {
            let Some(sku) = self.rows.sku(variant.sku_id).map_err(io::Error::other)? else { continue };
            let of_sku = self.variant(&sku, variant.counts_stock())?;
            let has_own_name = sku.terms.name != sku_name(&product.title, &variant.options);
            variants.push(ImportedVariant {
                sku_name: has_own_name.then(|| sku.terms.name.as_str().into()),
                can_backorder: variant.can_backorder(),
                is_gift_card: variant.gift_card,
                needs_shipping: variant.needs_shipping(),
                sellable: sku.terms.sellable || paused.contains(&sku.id),
                picture: variant.picture.as_deref().map(|hash| self.picture(hash)),
                compare_at: variant.compare_at_minor.map(|minor| PriceTag(Money::new(minor, sku.terms.price.currency))),
                compare_at_kind: variant.compare_at_kind.map(|kind| kind.as_str().to_owned()),
                field_cells: field_cells(self.fields, FieldOwner::Variant, &variant.fields, &self.address),
                content: variant.content,
                content_base: variant.content_base,
                options: variant.options,
                barcode: variant.barcode,
                weight_g: variant.weight_g.map(u64::from),
                ..of_sku
            });
        }
        let (mut categories, mut hidden_categories) = (Vec::new(), BTreeSet::new());
        for id in &product.category_ids {
            let (path, hidden) = self.category(*id)?;
            categories.push(path);
            hidden_categories.extend(hidden);
        }
        let described = product.media.iter().filter(|media| !media.alt.is_empty());
        let markdown = (!product.description_format.is_plain()).then(|| {
            move_pictures(&product.description, &mut |path| picture_at(path).map(|(hash, _)| self.picture(hash)))
        });
        let maker = product.manufacturer_id.map(|id| self.rows.content::<Manufacturer>(id.uid()));
        let maker = maker.transpose().map_err(io::Error::other)?.flatten();
        Ok(ImportedProduct {
            plain_fields: plain_fields_of(&product, maker.as_ref()),
            external_id: DocumentId::<Product>::from(document.id).to_string(),
            field_cells: field_cells(self.fields, FieldOwner::Product, &product.fields, &self.address),
            slug: Some(product.slug),
            title: product.title,
            description: product.description,
            is_plain_text: true,
            markdown,
            status: match product.status {
                ProductStatus::Draft => Visibility::Draft,
                ProductStatus::Active => Visibility::Active,
                ProductStatus::Archived => Visibility::Archived,
            },
            hidden: product.hidden,
            tax_class: product.tax_class,
            categories,
            hidden_categories: hidden_categories.into_iter().collect(),
            tags: product.tags,
            attributes: product.attributes,
            options: product.options,
            pictures: product.media.iter().map(|media| self.picture(&media.hash)).collect(),
            variants,
            picture_texts: described.map(|media| (self.picture(&media.hash), media.alt.clone())).collect(),
            ..ImportedProduct::default()
        })
    }
}

/// Calls `visit` with every SKU, oldest first.
fn each_sku(rows: &ReadView, mut visit: impl FnMut(&Sku) -> io::Result<()>) -> io::Result<()> {
    let mut after = None;
    loop {
        let page = rows.skus(after, PAGE).map_err(io::Error::other)?;
        page.items.iter().try_for_each(&mut visit)?;
        after = page.items.last().map(|sku| sku.id);
        if !page.more {
            return Ok(());
        }
    }
}

/// `GET /exports/stock`
pub async fn stock(call: Call) -> ApiResult<Reply> {
    let format = table_format(&call.query()?)?;
    let reading = if as_of::is_given(&call)? { Reading::One } else { Reading::Many };
    let rows = call.view(reading).await?;
    let (at, staleness) = (as_of::requested(&call, &rows)?, rows.staleness());
    let zone = ShopZone::named(settings_in(&rows, &call.api.shop)?.time_zone.as_deref());
    let name = at.map_or_else(|| "stock".to_owned(), |at| zone.written(at.time_ms, "stock-%Y-%m-%d-%H%M%S"));
    let index = at.map_or(rows.index(), |at| at.index);
    let reply = download(&call, rows, &name, format, move |rows, output| {
        let past = rows.past(index).map_err(|error| io::Error::other(format!("{error:?}")))?;
        let mut file = StockFile::begin(output, format)?;
        each_sku(rows, |sku| {
            let Some((on_hand, reserved)) = past.totals(sku).map_err(io::Error::other)? else { return Ok(()) };
            file.write(&StockRow { sku_code: &sku.terms.code, name: &sku.terms.name, on_hand, reserved })
        })?;
        file.finish()
    });
    Ok(reply.await?.read(index, staleness))
}

/// `GET /exports/prices`
pub async fn prices(call: Call) -> ApiResult<Reply> {
    let query = call.query()?;
    let (format, is_complete) = (table_format(&query)?, query.read_switch("complete", "price lists without prices")?);
    let rows = call.view(Reading::Many).await?;
    download(&call, rows, "prices", format, move |rows, output| {
        let mut file = PriceFile::begin(output, format)?;
        each_sku(rows, |sku| {
            let (sku_code, name) = (&sku.terms.code, &sku.terms.name);
            file.write(&PriceRow { sku_code, name, list: None, price: sku.terms.price })
        })?;
        for id in rows.document_ids::<PriceList>(ListKey::ALL, None, false) {
            let document = rows.document(id.map_err(io::Error::other)?).map_err(io::Error::other)?;
            let Some(document) = document else { continue };
            let list: PriceList = document.read().map_err(io::Error::other)?;
            if is_complete && list.prices.is_empty() {
                let oldest = rows.skus(None, 1).map_err(io::Error::other)?.items.first().map(|sku| sku.id);
                file.write_listed(&list, None, oldest)?;
            }
            for entry in &list.prices {
                let Some(sku) = rows.sku(entry.sku_id).map_err(io::Error::other)? else { continue };
                let row = PriceRow {
                    sku_code: &sku.terms.code,
                    name: &sku.terms.name,
                    list: Some((&list.code, entry.min_quantity)),
                    price: Money::new(entry.price_minor, list.currency),
                };
                file.write_listed(&list, Some(&row), Some(sku.id))?;
            }
        }
        file.finish()
    })
    .await
}

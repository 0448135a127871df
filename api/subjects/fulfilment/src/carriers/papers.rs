//! Collects the facts for a parcel's label, packing slip and waybill from its order and location.

use agora_actors::{ReadView, Shop, ShopRules};
use agora_api_base::{
    kinds::ShopLook,
    response::{
        problem::{ApiResult, Problem},
        time::ShopZone,
    },
    shared::settings::settings_in,
};
use agora_domain::{
    Document, Order,
    address::Address,
    document::DocumentBody,
    fulfilment::{Shipment, Tracking},
    invoices::InvoiceSettings,
    order::LineUnits,
    sku::LocationId,
    stock::{Location, LocationPlace},
};
use agora_papers::{PackedLine, ParcelPapers};

/// # Errors
/// Storage errors.
pub fn papers_of(shop: &Shop, view: &ReadView, document: &Document) -> ApiResult<ParcelPapers> {
    let shipment: Shipment = document.read()?;
    let order = view.order(shipment.order_id)?;
    let order = order.ok_or_else(|| Problem::not_found("order", shipment.order_id.number()))?;
    let position = 1 + order.parcels().take_while(|parcel| parcel.shipment != document.id).count();
    let Shipment { location_id, lines, tracking, .. } = shipment;
    let parcel = PackedParcel { location_id, lines, position, time_ms: document.created_ms, tracking };
    let mut papers = papers_for(shop, view, &order, parcel)?;

    for id in view.shipments_inside(document.id)? {
        let Some(inner) = view.content::<Shipment>(id)? else { continue };
        let Some(addition) = view.order(inner.order_id)? else { continue };
        papers.lines.extend(added_lines(view, &addition, &inner.lines)?);
    }
    Ok(papers)
}

/// Returns the lines of an addition for the papers of its first order. Each names the addition.
pub(super) fn added_lines(view: &ReadView, addition: &Order, lines: &[LineUnits]) -> ApiResult<Vec<PackedLine>> {
    let number = view.short_number(addition.id)?;
    let packed = lines.iter().filter_map(|units| packed_line(addition, *units));
    Ok(packed.map(|line| PackedLine { name: format!("{} (+ {number})", line.name), ..line }).collect())
}

fn packed_line(order: &Order, units: LineUnits) -> Option<PackedLine> {
    let line = order.lines.get(units.line_id.checked_sub(1)? as usize)?;
    let fields = order.line_fields(units.line_id as usize - 1).to_vec();
    Some(PackedLine { code: line.code.clone(), name: line.name.clone(), quantity: units.quantity, fields })
}

/// A parcel that was shipped, or is about to be.
pub(super) struct PackedParcel {
    pub location_id: LocationId,
    pub lines: Vec<LineUnits>,
    /// Among the parcels of its order, from 1.
    pub position: usize,
    pub time_ms: i64,
    pub tracking: Tracking,
}

pub(super) fn papers_for(shop: &Shop, view: &ReadView, order: &Order, parcel: PackedParcel) -> ApiResult<ParcelPapers> {
    let (order_no, position) = (order.id.number(), parcel.position);
    let settings = settings_in(view, shop)?;
    let rules = shop.rules()?;
    let location = rules.location(parcel.location_id);
    let origin = match location.as_ref().and_then(|location| location.place.as_ref()) {
        Some(place) if !place.country.is_empty() => place.country.clone(),
        _ if rules.is_set_up => rules.languages.country.clone(),
        _ => String::new(),
    };
    let sender = Address { name: settings.name.unwrap_or_default(), ..location.map(address_of).unwrap_or_default() };
    Ok(ParcelPapers {
        order_no,
        short_no: view.short_number(order.id)?,
        position,
        date: format!("{:.10}", ShopZone::named(settings.time_zone.as_deref()).local_text(parcel.time_ms)),
        origin,
        sender,
        recipient: order.address().cloned().unwrap_or_default(),
        lines: parcel.lines.iter().filter_map(|units| packed_line(order, *units)).collect(),
        cash_on_delivery: order.cash_to_collect(position),
        note: order.note.clone(),
        fields: order.order_fields().to_vec(),
        tracking: parcel.tracking,
    })
}

/// Gives a sender without an address that of the default location, of the shop's contact, or of its invoices.
/// Not for carriers, who would collect the parcel there.
pub(super) fn add_return_address(sender: &mut Address, view: &ReadView, rules: &ShopRules) -> ApiResult<()> {
    let is_missing = |address: &Address| address.line1.is_empty() && address.city.is_empty();
    if !is_missing(sender) {
        return Ok(());
    }
    let mut address = address_of(rules.stock.default_location.clone().into());
    if is_missing(&address) {
        let contact = view.content::<ShopLook>(ShopLook::KIND.only_id())?.unwrap_or_default().contact;
        address.line1 =
            contact.address.map(|text| text.in_language(rules.languages.own).to_owned()).unwrap_or_default();
        address.phone = contact.phone.unwrap_or(address.phone);
    }
    if is_missing(&address) {
        let invoices = view.content::<InvoiceSettings>(InvoiceSettings::KIND.only_id())?.unwrap_or_default();
        address.line1 = invoices.seller_address.unwrap_or_default();
    }
    *sender = Address { name: std::mem::take(&mut sender.name), ..address };
    Ok(())
}

/// The free text may be a whole address, or only the street.
fn address_of(location: Location) -> Address {
    let text = Address { line1: location.address, ..Address::default() };
    match location.place {
        Some(LocationPlace { city, phone, .. }) if text.line1.contains(&city) => Address { phone, ..text },
        Some(LocationPlace { country, region, city, phone, .. }) => Address { country, region, city, phone, ..text },
        None => text,
    }
}

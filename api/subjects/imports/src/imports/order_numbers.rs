//! Finds the orders that a file names: by their number, their id, or their short number with its prefix.
//! Other parts of a number are not accepted, because `1001` of another shop could ship a wrong order.

use std::{collections::HashMap, time::Duration};

use agora_api_base::{
    response::problem::{ApiResult, Code, Problem},
    state::ApiState,
};
use agora_domain::{OrderId, shop::bare_number};

/// Maximum time to wait until the list of orders has the latest ones.
const PATIENCE: Duration = Duration::from_secs(5);
/// The lengths of short numbers, from `1001` to one with the longest prefix and count.
const SHORT_CHARS: std::ops::RangeInclusive<usize> = 4..=19;

/// Returns the ten characters of the time of an order without a serial, and its sequence number as pages
/// show it.
fn time_and_sequence(order: OrderId) -> String {
    format!("{}{}", &order.number()[..5], order.abbreviation().replace('·', ""))
}

/// Returns the order of each text, unless it stands for none or for several. An order that is named by
/// its whole number need not exist.
///
/// # Errors
/// 503 while the list of orders is being built.
pub async fn resolve(api: &ApiState, texts: Vec<String>) -> ApiResult<Vec<Option<OrderId>>> {
    let texts: Vec<String> = texts.iter().map(|text| bare_number(text)).collect();
    let short = texts.iter().filter(|text| SHORT_CHARS.contains(&text.len()));
    let mut found: HashMap<String, Vec<OrderId>> = short.map(|text| (text.clone(), Vec::new())).collect();
    if !found.is_empty() {
        let (index, numbering) = {
            let rows = api.shop.read_local()?;
            (rows.index(), rows.order_numbering()?)
        };
        api.tables.reach(index, PATIENCE).await;
        let state = api.clone();
        let search = api.shop.run_blocking(move || {
            state.tables.read(move |tables, _| {
                for id in tables.orders.select(0..u128::MAX, |order| Some(order.id)) {
                    let counted = numbering.counted(id).map(|number| number.replace('-', "").to_lowercase());
                    let starts: &[usize] = if counted.is_some() { &[0] } else { &[0, 5] };
                    let number = counted.unwrap_or_else(|| time_and_sequence(id));
                    for form in starts.iter().map(|start| &number[*start..]) {
                        if let Some(orders) = found.get_mut(form) {
                            orders.push(id);
                        }
                    }
                }
                found
            })
        });
        let early = || Problem::new(Code::Syncing, "this node is still preparing its lists: repeat the request");
        found = search.await.map_err(Problem::storage)?.ok_or_else(early)?;
    }
    let order_of = |text: &String| match found.get(text) {
        Some(orders) => orders.first().copied().filter(|_| orders.len() == 1),
        None => OrderId::parse_number_or_id(text).ok(),
    };
    Ok(texts.iter().map(order_of).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_short_number_is_that_of_the_console() {
        let short = time_and_sequence(OrderId("01maq7ftyx0000000100000075".parse().unwrap()));
        assert_eq!((short, bare_number("7FTYX·75")), (bare_number("01maq 7ftyx·75"), "7ftyx75".to_owned()));
    }
}

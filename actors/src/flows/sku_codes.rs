//! Changes the code of a SKU. It keeps the claims of its former codes, by which files and past orders name it.

use agora_domain::{Rejection, SkuCommand, SkuId, claim::SKU_CODES, transaction::Outcome};

use crate::{
    checkout::{Checkout, Decided, FlowResult},
    flows::{documents::take_name, products::change_terms},
};

pub(super) async fn change(checkout: &Checkout<'_>, sku: SkuId, code: &str) -> FlowResult<Decided> {
    let mut decided = Decided::nothing(Outcome::Sku(sku), 0);
    let is_own = checkout.view()?.sku_by_code(code)?.is_some_and(|known| known.id == sku);
    if !is_own {
        let taken = |owner| Rejection::CodeTaken { code: code.to_owned(), owner: SkuId(owner) };
        take_name(checkout, SKU_CODES, code, sku.0, taken, &mut decided).await?;
    }

    change_terms(checkout, vec![(sku, SkuCommand::Recode(code.to_owned()))], false, &mut decided).await?;
    Ok(decided)
}

//! Flows of transfers. The document decides each step, and its units move in the same transaction.

use agora_domain::{
    document::DocumentBody,
    sku::StockHolder,
    stock::{Transfer, TransferAction, TransferCommand},
    transaction::Outcome,
};

use crate::{
    checkout::{Checkout, Decided, FlowResult},
    flows::{
        document_grants::failed,
        documents::{begin_with, create},
        units::move_units,
    },
};

pub(super) async fn request(checkout: &Checkout<'_>, request: &TransferCommand) -> FlowResult<Decided> {
    let (id, by, moves, mut decided) = match request {
        TransferCommand::Create(new) => {
            let id = checkout.ids.next(checkout.now_ms, checkout.reign);
            let transfer = Transfer::new((**new).clone(), checkout.now_ms);
            let mut decided = Decided::nothing(Outcome::Document(id), 0);
            create(checkout, id, &transfer, &mut decided).await?;
            (id, &new.by, transfer.first_moves(), decided)
        }
        TransferCommand::Step { transfer: id, if_version, step, by } => {
            let action = TransferAction { step: step.clone(), by: by.clone(), now_ms: checkout.now_ms };
            let (before, decided) = begin_with::<Transfer>(checkout, *id, *if_version, &action).await?;
            let (after, _) = before.clone().perform(action).map_err(|refusal| failed(refusal.detail))?;
            (*id, by, after.moves_since(&before), decided)
        }
    };
    let moves = moves.into_iter().map(|(kind, units)| units.moved(kind, StockHolder::Transfer(id)));
    move_units(checkout, moves.map(|(sku, movement)| (sku, movement.by(by, ""))).collect(), &mut decided).await?;
    Ok(decided)
}

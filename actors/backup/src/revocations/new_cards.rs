//! Brings back the gift cards that were created after a restored point, because their holders have the codes.
//!
//! Each is disabled until staff decide: an intruder may have issued it, and recording its sale again creates another.

use agora_actors::ReadView;
use agora_domain::{
    AccountEvent, AccountId, AccountKind, Change, ClaimEvent, Money, Uid,
    claim::claim_id,
    document::DocumentBody,
    ledger::{LedgerAccount, transfer},
    payments::GiftCard,
};

use super::card_spending::{CardCorrection, restore_remark};
use crate::error::{ArchiveError, Result};

/// Returns a lost card as the restored shop gets it; `None` if that has its code already.
///
/// It has no personal data, which a later erasure may have removed, and nothing that needs a later key.
pub fn revived_card(view: &ReadView, body: &str) -> Result<Option<GiftCard>> {
    let lost = GiftCard::parse(body).map_err(ArchiveError::failed)?;
    let amount = Money::new(lost.paid_minor() + lost.adjusted_minor, lost.amount.currency);
    let Some(hash) = lost.code_hash.filter(|_| amount.minor > 0) else { return Ok(None) };
    if view.document_by_code::<GiftCard>(&hash)?.is_some() {
        return Ok(None);
    }

    Ok(Some(GiftCard {
        last_characters: lost.last_characters,
        former_characters: lost.former_characters,
        code_hash: Some(hash),
        import_hash: lost.import_hash,
        disabled: true,
        expires_at: lost.expires_at,
        note: restore_remark(lost.order_id),
        ..GiftCard::new(lost.source, amount)
    }))
}

/// Returns the account, the balance and the code that belong to the document of a revived card.
pub fn opening(owner: Uid, card: &GiftCard) -> CardCorrection {
    let id = AccountId(owner);
    let realm = GiftCard::KIND.code_realm();
    let code = card.code().unwrap_or_default();

    CardCorrection {
        changes: vec![
            Change::Claim(claim_id(&realm, code), ClaimEvent::Taken { name: format!("{realm}:{code}"), owner }),
            Change::Account(id, AccountEvent::Created { id, kind: AccountKind::GiftCard, name: String::new() }),
            Change::Account(id, AccountEvent::Adjusted { amount: card.amount, reason: card.note.clone() }),
        ],
        legs: transfer(LedgerAccount::GiftCardFunding, LedgerAccount::GiftCard(id), card.amount).into(),
    }
}

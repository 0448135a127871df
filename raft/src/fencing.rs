//! Fencing of the nodes whose standby has become the shop.
//!
//! The lineage of a promoted standby contains a hash of the old lineage and its own id. So it
//! recognises every old node in the handshake, without a list, and rejects it with [`FENCED`]. Old
//! nodes keep connecting to it, because it is still one of their members.

/// The rejection on which a node stops permanently. The text is part of the protocol.
pub const FENCED: &str = "fenced: the standby was promoted and is the shop now";

/// Returns the lineage with which the standby `node` continues the lineage `old`.
pub fn promoted_lineage(old: u128, node: u64, random: u64) -> u128 {
    let named = [&old.to_be_bytes()[..], &node.to_be_bytes(), &random.to_be_bytes()].concat();
    let hash = blake3::derive_key("agora 2026 lineage of a promoted standby", &named);
    let mark = u64::from_be_bytes(hash[..8].try_into().expect("eight bytes"));
    u128::from(random) << 64 | u128::from(mark.max(1))
}

/// Whether `lineage` began with the promotion of `node` from the lineage `old`.
pub fn succeeds(lineage: u128, node: u64, old: u128) -> bool {
    lineage == promoted_lineage(old, node, (lineage >> 64) as u64)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_standby_fences_only_the_lineage_that_it_has_left() {
        let new = promoted_lineage(7, 4, 99);
        assert!(succeeds(new, 4, 7));
        assert!(!succeeds(new, 4, 8) && !succeeds(new, 4, 0) && !succeeds(new, 4, new) && !succeeds(7, 4, new));
        assert_ne!(promoted_lineage(7, 4, 100), new);
    }
}

//! The bugs, with the promise that each breaks and the fault that it needs.

/// A bug that can be planted.
#[derive(Clone, Copy, Debug)]
pub struct Plant {
    /// The value of `AGORA_PLANTED` that activates the bug, and the name of its patch.
    pub name: &'static str,
    pub breaks: &'static str,
}

impl Plant {
    /// Returns the bug with this name.
    pub fn named(name: &str) -> Option<&'static Plant> {
        CATALOGUE.iter().find(|plant| plant.name == name)
    }
}

const fn plant(name: &'static str, breaks: &'static str) -> Plant {
    Plant { name, breaks }
}

/// All bugs, in the order in which their patches are applied.
pub static CATALOGUE: &[Plant] = &[
    plant(
        "ack-before-persist",
        "a follower acknowledges entries that are only in memory and writes them with the next ones: a power loss \
         destroys acknowledged writes, or leaves a follower that its peers reject",
    ),
    plant(
        "log-without-fsync",
        "the log file is written but never synced: after a power loss a node has lost, or cannot read, entries that \
         it acknowledged",
    ),
    plant(
        "vote-without-fsync",
        "a vote is sent before it is on disk: after a power loss during the election a node votes twice in one term, \
         or is rejected by peers that remember its vote",
    ),
    plant(
        "fsync-error-ignored",
        "a failed sync of the log is treated as successful: the node continues to acknowledge writes instead of \
         stopping, and a power loss destroys them",
    ),
    plant(
        "rows-fsync-error-ignored",
        "a failed sync of the rows is treated as successful: the rows are recorded as durable, and a power loss \
         destroys them when their log entries may already be purged",
    ),
    plant(
        "deposed-means-no",
        "a leader that is replaced reports its pending writes as not applied, although the next leader may commit \
         them: a write that was reported as failed takes effect",
    ),
    plant(
        "purge-beyond-snapshot",
        "rows are recorded as durable without being synced, and their log entries are purged: after a power loss of \
         all nodes, these entries exist nowhere",
    ),
    plant(
        "read-without-quorum-round",
        "a leader answers linearizable reads without confirming its leadership with a majority: after a pause or a \
         partition, an old leader returns overwritten values",
    ),
    plant(
        "read-before-first-entry-of-term",
        "a new leader answers reads before an entry of its own term is committed, and so before it knows the commit \
         index: after an election, a read misses the last acknowledged writes",
    ),
    plant(
        "read-does-not-wait-for-apply",
        "a follower gets the read index but answers before its rows have reached it: linearizable reads are stale \
         even without a fault",
    ),
    plant(
        "acknowledged-not-waited-for",
        "a bounded read does not wait for the writes that this node has acknowledged: a session does not read its own \
         writes",
    ),
    plant(
        "stale-read-taken-for-bounded",
        "a bounded read does not check the age of the rows: a node that is cut off returns older data than the \
         request allows",
    ),
    plant(
        "leadership-fence-removed",
        "a leader decides as soon as it is elected, before it has applied all entries of its predecessors, and apply \
         accepts entries of any epoch: decisions on old rows lead to refused entries, false refusals or double \
         effects",
    ),
    plant(
        "apply-not-atomic-over-keyspaces",
        "the entities of an entry are committed before its indexes, feed and outcomes: after a power loss in between, \
         a node has the effect of an entry but not its events",
    ),
    plant(
        "applied-index-written-first",
        "the applied index is committed before the rows of the entry: after a power loss in between, a node never \
         applies that entry",
    ),
    plant(
        "cached-row-outlives-flush",
        "a flush leaves the old value of a row in the cache: the node reads it again, and loses the changes since",
    ),
    plant(
        "snapshot-without-outcomes",
        "a snapshot lacks the outcomes stored under idempotency keys: a node that installed it decides a repeated \
         request again",
    ),
    plant(
        "snapshot-misses-keyspace",
        "a snapshot lacks the index keyspace: a node that installed it lists no orders and expires none",
    ),
    plant(
        "snapshot-block-checksum-unchecked",
        "neither the checksum of a snapshot block nor the digest of its rows is checked: a flipped bit is accepted as \
         data",
    ),
    plant(
        "install-not-fsynced",
        "a node switches to an installed snapshot and deletes its log before the snapshot is synced: a power loss \
         destroys rows that the node had acknowledged",
    ),
    plant(
        "unordered-iteration-in-apply",
        "apply hashes the outcomes of an entry in the order of a hash map: equal entries produce different states",
    ),
    plant(
        "node-id-reused",
        "a node is added under the id of a removed one: the peers and the log treat it as the old node",
    ),
    plant(
        "wiped-node-votes",
        "a node whose directory was emptied or rolled back is admitted under its old id: it has lost entries and \
         votes, so acknowledged writes can be outvoted",
    ),
    plant("lineage-unchecked", "nodes with another lineage of the same cluster are admitted: two logs are mixed"),
    plant(
        "check-outside-the-actor",
        "availability is checked against committed rows without the open grants: two requests get the same units, and \
         apply must refuse one of them",
    ),
    plant(
        "give-before-commit",
        "units and money that a transaction gives back can be granted before it is committed: if it is dropped, they \
         never existed",
    ),
    plant(
        "second-status-change-in-flight",
        "an order can be cancelled while its payment is in flight, and paid while its cancellation is: apply must \
         refuse one of them",
    ),
    plant(
        "actors-reloaded-in-flight",
        "an entity is removed from memory before the units that it granted are committed: after reloading, it grants \
         the same units again",
    ),
    plant(
        "actor-state-kept-across-reigns",
        "entities stay in memory when leadership is lost and are used when it is regained: they lack the changes of \
         the leaders in between",
    ),
    plant(
        "false-refusal-by-open-grant",
        "a shortage caused only by grants that may still be dropped is reported as final: the refusal was true at no \
         index of the log",
    ),
    plant(
        "partial-take-left-after-refusal",
        "when one SKU of an order is out of stock, the grants of the others are not dropped: units that nobody bought \
         cannot be sold until the next leader",
    ),
    plant(
        "expiry-by-local-clock",
        "orders expire by the leader's wall clock instead of log time: a clock that jumps cancels orders too early",
    ),
    plant(
        "paid-order-expires",
        "expiry does not check the status: an order that was paid just before its deadline is cancelled",
    ),
    plant(
        "refund-beyond-capture",
        "two concurrent cancellations of a paid order both refund it: more money is returned than was spent",
    ),
    plant(
        "hold-left-after-cancel",
        "the money of a cancelled order stays held: a buyer's held money no longer equals the sum of his open orders",
    ),
    plant(
        "money-as-float",
        "the total of an order line is computed as a float and truncated: some prices lose a minor unit",
    ),
    plant(
        "rule-change-not-waited-for",
        "the rules are read again before their change is applied: orders that follow it in the log get the old discounts",
    ),
    plant(
        "rules-kept-across-reigns",
        "a node that regains leadership uses the rules of its last epoch: they lack the changes of the leaders in between",
    ),
    plant(
        "quota-left-after-cancel",
        "an unpaid order that is cancelled keeps its uses and its part of the budget: buyers are refused within the limits",
    ),
    plant(
        "callback-credited-twice",
        "a callback is posted even if another report has captured its payment meanwhile: the ledger has money that no provider collected",
    ),
    plant(
        "outdated-count-accepted",
        "a count replaces the units on hand although they have changed since they were read: shipped units reappear",
    ),
    plant(
        "unit-in-two-cases",
        "an order with an open case gives its units to another one: the same goods return to the stock twice",
    ),
    plant(
        "key-forgotten",
        "the outcome stored under an idempotency key is not found, neither before deciding nor in apply: a repeated \
         request takes effect twice",
    ),
    plant(
        "altered-body-answered",
        "a different request under a used idempotency key gets the first one's result instead of a rejection",
    ),
    plant(
        "last-answer-wins",
        "an earlier attempt that may have been sent is ignored: a later attempt's definite failure is reported for a \
         write that takes effect",
    ),
    plant(
        "forwarded-timeout-answered-ok",
        "when a forwarded change of an order times out, the node returns the order as it has it: a success response \
         for a change that may never happen",
    ),
    plant("feed-resumes-one-too-far", "a reader that resumes the feed after an index misses the next entry"),
    plant(
        "feed-from-uncommitted-tail",
        "the feed continues at the end of the log instead of after the last applied entry: a reader never receives \
         the entries in between",
    ),
    plant("admin-route-open", "administrative requests need no key: anyone can remove a node"),
];

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_unique_and_kebab_case() {
        for (at, plant) in CATALOGUE.iter().enumerate() {
            let words = plant.name.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'-');
            assert!(words && !plant.name.starts_with('-') && !plant.name.ends_with('-'), "{}", plant.name);
            assert_eq!(CATALOGUE.iter().position(|other| other.name == plant.name), Some(at), "{} twice", plant.name);
        }
    }
}

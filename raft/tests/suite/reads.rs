//! Linearizable reads on a leader that was replaced without noticing it.

use std::time::Duration;

use bytes::Bytes;
use tokio::time::Instant;

use crate::common::{Cluster, PATIENCE, eventually};

/// The acknowledgements of a write arrive only after another leader was elected. The first one
/// commits the write, so the old leader sends its new commit index to the other follower. The
/// second acknowledgement is as old as the first, and must not count as the response to that.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn late_acknowledgements_do_not_confirm_a_replaced_leader() {
    read_on_a_replaced_leader(0).await;
}

/// With queued writes, a read first waits for the responses to entries, and sends no heartbeats.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replaced_leader_that_is_writing_confirms_no_read() {
    read_on_a_replaced_leader(8).await;
}

async fn read_on_a_replaced_leader(queued_count: usize) {
    let cluster = Cluster::new(3).await;
    cluster.write("first").await;
    let (old, reign) = cluster.leader().await;
    let journal = cluster.node(old).journal().clone();
    let others: Vec<u64> = (1..=3).filter(|id| *id != old).collect();
    for other in &others {
        cluster.wires.hold_responses(old, *other);
    }
    let _late = journal.propose(reign.number, Bytes::from_static(b"late")).unwrap();
    tokio::time::sleep(Duration::from_millis(100)).await;
    (0..queued_count).for_each(|_| drop(journal.propose(reign.number, Bytes::from_static(b"queued"))));
    for other in &others {
        cluster.wires.lose_requests(old, *other);
        cluster.wires.lose_requests(*other, old);
    }

    let (new, reign) = eventually("another leader", || {
        others.iter().find_map(|id| cluster.node(*id).journal().reign().map(|reign| (*id, reign)))
    })
    .await;
    let second = cluster.node(new).journal().propose(reign.number, Bytes::from_static(b"second")).unwrap();
    let second = tokio::time::timeout(PATIENCE, second).await.expect("an answer").unwrap();

    let read = tokio::spawn(async move { journal.read_barrier(Instant::now() + Duration::from_millis(700)).await });
    for other in &others {
        tokio::time::sleep(Duration::from_millis(50)).await;
        cluster.wires.deliver_responses(old, *other);
    }
    if let Ok(index) = read.await.unwrap() {
        assert!(index >= second.index, "read index {index}, but {} was acknowledged before the read", second.index);
    }
    cluster.wires.heal();
    cluster.write("third").await;
    assert_eq!(cluster.settled().await.last().unwrap(), b"third");
    cluster.shutdown().await;
}

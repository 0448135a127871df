//! Measures requests to an entity in memory: one `ractor` actor per entity, compared with hosts of
//! many entities.
//!
//! `cargo run --release -p agora-cluster-tests --example host_cost` prints microseconds per
//! request. `actors/docs/reasons.md` has the conclusion.

use std::{sync::Arc, time::Instant};

use agora_actors::{
    domain::{Entity, OrderId, Sku, SkuCommand, SkuId, Uid, people},
    grant::Asker,
    host::HostReply,
    hosts::HostSet,
};
use agora_bench::stocked_sku;
use ractor::{Actor, ActorProcessingErr, ActorRef, RpcReplyPort};

const ENTITIES: u128 = 100_000;
const RESIDENTS_MAX: usize = 10_000;

/// A minimal actor for one SKU.
struct Single;

enum Request {
    Reserve(u32, RpcReplyPort<bool>),
}

impl Actor for Single {
    type Msg = Request;
    type State = Sku;
    type Arguments = Sku;

    async fn pre_start(&self, _: ActorRef<Request>, sku: Sku) -> Result<Sku, ActorProcessingErr> {
        Ok(sku)
    }

    async fn handle(&self, _: ActorRef<Request>, message: Request, sku: &mut Sku) -> Result<(), ActorProcessingErr> {
        let Request::Reserve(quantity, reply) = message;
        let command = SkuCommand::Reserve { order: OrderId(Uid(1)), quantity };
        let _ = reply.send(Sku::decide(Some(sku), &command).is_ok());
        Ok(())
    }
}

fn report(what: &str, started: Instant) {
    println!("{what:<48} {:>8.2} us per request", started.elapsed().as_secs_f64() * 1e6 / ENTITIES as f64);
}

async fn request_hosts(set: &HostSet<Sku>, ids: impl Iterator<Item = u128>) {
    for id in ids {
        let command = SkuCommand::Reserve { order: OrderId(Uid(id)), quantity: 1 };
        let reply = set
            .ask(Asker { reign: 1, caller: people::Actor::Shop }, id, command, Vec::new(), false)
            .await
            .expect("a response of the host");
        // Dropping the grant sends a message, like keeping it does.
        assert!(matches!(reply, HostReply::Granted(_)));
    }
}

#[tokio::main(flavor = "multi_thread", worker_threads = 2)]
async fn main() {
    let template = stocked_sku(SkuId(Uid(1)), 1_000);
    let started = Instant::now();
    for _ in 0..ENTITIES {
        let (actor, handle) = Actor::spawn(None, Single, template.clone()).await.expect("spawned");
        assert!(ractor::call!(actor, Request::Reserve, 1).expect("answered"));
        actor.stop(None);
        handle.await.expect("stopped");
    }
    report("an actor per entity, cold: spawn, request, stop", started);

    let (actor, _handle) = Actor::spawn(None, Single, template.clone()).await.expect("spawned");
    let started = Instant::now();
    for _ in 0..ENTITIES {
        assert!(ractor::call!(actor, Request::Reserve, 1).expect("answered"));
    }
    report("an actor per entity, warm: request", started);

    let load = Arc::new(move |_id| Ok((Some(template.clone()), 1)));
    let set = HostSet::<Sku>::start(1, RESIDENTS_MAX, load).await.expect("hosts");
    let started = Instant::now();
    request_hosts(&set, 0..ENTITIES).await;
    report("a host, cold: load, request, grant, evict", started);
    let started = Instant::now();
    request_hosts(&set, (0..ENTITIES).map(|_| 7)).await;
    report("a host, warm: request, grant", started);
    println!("entities in memory at the end: {}, at most {RESIDENTS_MAX}", set.residents());
}

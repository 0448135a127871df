//! Invitations, with which a new host gets all keys of the shop and becomes a member.
//!
//! An invitation is stored under a hash of its secret, the lineage and the keys of the configuration.
//! So only somebody who has all these keys can make one that works, and a restore or a change of keys
//! ends it. Nothing that is stored is secret, and the response with the keys is never stored.

mod bodies;
mod routes;
mod stored;

pub(crate) use self::routes::endpoints;
pub use self::{
    bodies::{JoinAnswer, JoinRequest, JoinStep, NodeSecrets},
    routes::{AtInnerPort, InvitingHost, attach},
    stored::{NodeInvitation, invitation_hash},
};

//! "Tell me when it is back": `routes` stores the requests, `job` turns them into e-mails, `mail`
//! checks each one before it leaves, and `demand` counts them for staff. All of them read `rows`.
//! `confirmation` asks the owner of an address first.

pub mod confirmation;
pub mod demand;
pub mod job;
pub mod mail;
pub mod routes;
pub mod rows;
pub mod unsubscribe;

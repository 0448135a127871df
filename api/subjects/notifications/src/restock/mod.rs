//! "Tell me when it is back": `routes` stores the requests, `job` turns them into e-mails, `mail`
//! checks each one before it leaves, and `demand` counts them for staff. All of them read `rows`.

pub mod demand;
pub mod job;
pub mod mail;
pub mod routes;
mod rows;

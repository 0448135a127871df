//! One-time passwords and recovery codes of staff.

mod challenge;
mod codes;
pub mod kind;
pub mod routes;
mod steps;

pub use self::{
    challenge::demand_code,
    steps::{StaffConfirmation, confirm_member, perform_on},
};

//! Signing in of staff at an identity provider.

pub mod providers;
pub mod visits;

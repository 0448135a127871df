//! Signing in of staff at an identity provider.

pub mod identity_provider;
pub mod providers;
pub mod visits;

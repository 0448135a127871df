//! Clients of external services.

//! Where stock is kept, and how it is sold.

mod location;
mod policy;

pub use location::{LOCATION_CODE_CHARS_MAX, Location};
pub use policy::{BUNDLE_COMPONENTS_MAX, BundleComponent, SkuPolicies, SkuPolicy, units_of};

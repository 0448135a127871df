//! The numbers of kinds that are declared above this crate, and that apply or a flow must recognise.

pub const VISIT_COUNT: u16 = 90;
pub const LABEL_COPY: u16 = 185;
pub const IMPORT: u16 = 10;
pub const SHOP_LOOK: u16 = 77;

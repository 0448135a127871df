//! The data whose absence makes a service refuse or restrict an item.

use schemars::JsonSchema;
use serde::Serialize;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum MissingDatum {
    Picture,
    Price,
    Description,
    Brand,
    Barcode,
    ValidBarcode,
    DeliveryDate,
    LargePicture,
    ValidGender,
    ValidAgeGroup,
    ValidCondition,
    Gender,
    AgeGroup,
    Color,
    Size,
}

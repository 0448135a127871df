//! Tests of the shop and its parts without HTTP. They are one program, because the engine is
//! compiled into each test program, which takes longer than the tests.

mod checkout;
mod documents;
mod endings;
mod hosts;
mod jobs;
mod products;
mod shop;

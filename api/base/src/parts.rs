//! The state that belongs to one subject, such as the clients of payment providers.

use std::{
    any::{Any, TypeId},
    sync::OnceLock,
};

use crate::config::ApiConfig;

/// State of which a node has one value. It is found by its type, and created on first use.
pub trait Part: Send + Sync + 'static {
    fn new(config: &ApiConfig) -> Self;
}

type AnyPart = dyn Any + Send + Sync;

/// A list that only grows, so that it is read without a lock. It has one item for each type.
#[derive(Default)]
pub struct Parts(OnceLock<(Box<AnyPart>, Box<Parts>)>);

impl Parts {
    pub fn get<T: Part>(&self, config: &ApiConfig) -> &T {
        let part = self.find(TypeId::of::<T>(), &|| Box::new(T::new(config)));
        part.downcast_ref().expect("the part was found by its type")
    }

    fn find(&self, wanted: TypeId, create: &dyn Fn() -> Box<AnyPart>) -> &AnyPart {
        let (part, rest) = self.0.get_or_init(|| (create(), Box::default()));
        if (**part).type_id() == wanted { &**part } else { rest.find(wanted, create) }
    }
}

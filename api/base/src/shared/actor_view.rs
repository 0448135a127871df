//! The actor of an event in responses, with the name that the client may read.

use std::collections::BTreeMap;

use agora_actors::ReadView;
use agora_domain::people::{Actor, ApiKey, Permission, Staff};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

use crate::{
    access::auth::{Caller, Principal},
    components::{SchemaSet, descriptions},
    response::{problem::ApiResult, text::Text},
};

/// Fields of the object that it is flattened into. All are absent for events from before
/// feature level 8.
#[derive(Clone, Debug, Default, Serialize, JsonSchema)]
#[schemars(description = "")]
pub struct ActorView {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub actor: Option<Text<Actor>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub actor_name: Option<String>,
    // It has its own field, because it can be the name of any person.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub actor_label: Option<String>,
}

/// Returns the schema of a parameter that names an actor.
pub fn actor_schema() -> Value {
    let mut schema = SchemaSet::of_requests().add(Actor::json_schema);
    descriptions::finish(&mut schema);
    schema
}

/// The names of the actors in one response, each read once.
pub struct ActorNames<'a> {
    rows: &'a ReadView,
    caller: Caller,
    known: BTreeMap<Actor, Option<String>>,
}

impl<'a> ActorNames<'a> {
    pub fn new(rows: &'a ReadView, caller: Caller) -> Self {
        Self { rows, caller, known: BTreeMap::new() }
    }

    /// # Errors
    /// 500 when a row cannot be read.
    pub fn view(&mut self, actor: Option<Actor>) -> ApiResult<ActorView> {
        let Some(actor) = actor else { return Ok(ActorView::default()) };
        let name = match self.known.get(&actor) {
            Some(name) => name.clone(),
            None => self.name(actor)?,
        };
        self.known.insert(actor, name.clone());
        let (actor_name, actor_label) = if matches!(actor, Actor::Staff(_)) { (name, None) } else { (None, name) };
        Ok(ActorView { actor: Some(Text(actor)), actor_name, actor_label })
    }

    /// Staff know their colleagues and programs by name. Programs get only ids.
    fn name(&self, actor: Actor) -> agora_storage::Result<Option<String>> {
        let Caller { principal, permissions, .. } = self.caller;
        let knows_staff = matches!(principal, Principal::Staff(_)) || permissions.has(Permission::StaffRead);
        Ok(match actor {
            Actor::Staff(id) if knows_staff => self.rows.content::<Staff>(id)?.map(|staff| staff.name),
            Actor::Key(id) if knows_staff => {
                let key = match self.rows.content::<ApiKey>(id)? {
                    Some(key) => Some(key),
                    None => self.rows.removed_content(id)?.and_then(|body| serde_json::from_str(&body).ok()),
                };
                key.map(|key| key.name)
            }
            Actor::Customer(id) if permissions.has(Permission::CustomersRead) => self.rows.customer_name(id)?,
            _ => None,
        })
    }
}

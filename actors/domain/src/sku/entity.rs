//! How events change a SKU: in its row, and in the leader's memory while they are in flight.

use std::sync::Arc;

use super::{
    command::{SkuCommand, SkuRefusal},
    decide::decide,
    event::SkuEvent,
    locations::SkuLocations,
    state::{PendingUnits, Sku, SkuTerms},
};
use crate::entity::{At, Entity, Impossible, Kind};

impl Entity for Sku {
    const KIND: Kind = Kind::Sku;
    type Command = SkuCommand;
    type Event = SkuEvent;
    type Terms = Arc<SkuTerms>;
    type Refusal = SkuRefusal;
    type Extension = SkuLocations;

    fn extension(&self) -> Option<&SkuLocations> {
        self.by_location.as_deref()
    }

    fn set_extension(&mut self, locations: SkuLocations) {
        self.by_location = Some(Box::new(locations));
    }

    fn commutes(command: &SkuCommand) -> bool {
        match command {
            SkuCommand::Use | SkuCommand::Reserve { .. } | SkuCommand::Allocate(_) | SkuCommand::Move(_) => true,
            SkuCommand::Change { .. }
            | SkuCommand::Revise { .. }
            | SkuCommand::Count(_)
            | SkuCommand::Discard
            | SkuCommand::Recode(_) => false,
        }
    }

    fn decide(state: Option<&Self>, command: &SkuCommand) -> Result<Vec<SkuEvent>, SkuRefusal> {
        decide(state.ok_or(SkuRefusal::NotFound)?, command)
    }

    fn evolve(state: &mut Option<Self>, event: &SkuEvent, at: At) -> Result<(), Impossible> {
        if let SkuEvent::Created { terms, id } = event {
            if state.is_some() {
                return Err(Impossible::because(format!("{id} created twice")));
            }
            *state = Some(Self {
                id: *id,
                terms: Arc::clone(terms),
                on_hand_units: 0,
                reserved_units: 0,
                received_units: 0,
                adjusted_units: 0,
                shipped_units: 0,
                version: 1,
                stock_version: 0,
                index: at.index,
                created_ms: at.time_ms,
                updated_ms: at.time_ms,
                by_location: None,
                pending: PendingUnits::default(),
            });
            return Ok(());
        }
        let sku = state.as_mut().ok_or_else(|| Impossible::because("an event for a SKU that was never created"))?;
        if let SkuEvent::Changed { terms } = event {
            sku.terms = Arc::clone(terms);
            sku.version += 1;
            sku.updated_ms = at.time_ms;
        } else if sku.move_stock(event).is_none() {
            let (on_hand, reserved) = (sku.on_hand_units, sku.reserved_units);
            return Err(Impossible::because(format!("{event:?} with on_hand {on_hand}, reserved {reserved}")));
        }
        sku.index = at.index;
        Ok(())
    }

    fn take(&mut self, event: &SkuEvent) {
        let Some(effect) = event.effect() else { return };
        if self.needs_locations(event)
            && let Some(movement) = event.movement()
        {
            self.locations_mut().take(&movement);
        }
        self.pending.taken -= effect.unreserved().min(0);
        self.pending.coming += effect.on_hand.max(0);
    }

    fn give(&mut self, event: &SkuEvent) {
        let Some(effect) = event.effect() else { return };
        if self.needs_locations(event)
            && let Some(movement) = event.movement()
        {
            self.locations_mut().give(&movement);
        }
        self.pending.taken -= effect.unreserved().max(0);
        self.pending.coming += effect.on_hand.min(0);
        self.pending.movements += 1;
    }

    fn terms(state: Option<&Self>) -> Option<Arc<SkuTerms>> {
        state.map(|sku| Arc::clone(&sku.terms))
    }

    fn index(&self) -> u64 {
        self.index
    }
}

impl Sku {
    fn needs_locations(&self, event: &SkuEvent) -> bool {
        self.by_location.is_some() || matches!(event, SkuEvent::Moved(_))
    }

    fn locations_mut(&mut self) -> &mut SkuLocations {
        let locations = self.by_location.take().unwrap_or_else(|| Box::new(self.locations().into_owned()));
        self.by_location.insert(locations)
    }

    /// Returns `None`, and changes nothing, if the event is impossible. Every operation is checked:
    /// an event that overflows must be refused by every node, not abort every node.
    fn move_stock(&mut self, event: &SkuEvent) -> Option<()> {
        let effect = event.effect()?;
        let on_hand = self.on_hand_units.checked_add_signed(effect.on_hand)?;
        let reserved = self.reserved_units.checked_add_signed(effect.reserved).filter(|units| *units <= on_hand)?;
        let received = self.received_units.checked_add_signed(effect.received)?;
        let adjusted = self.adjusted_units.checked_add(effect.adjusted)?;
        let shipped = self.shipped_units.checked_add_signed(effect.shipped)?;
        if let Some(locations) = &mut self.by_location {
            locations.apply(event.movement()?.as_ref())?;
        } else if let SkuEvent::Moved(movement) = event {
            let mut locations = self.locations().into_owned();
            locations.apply(movement)?;
            self.set_extension(locations);
        }
        (self.on_hand_units, self.reserved_units) = (on_hand, reserved);
        (self.received_units, self.adjusted_units, self.shipped_units) = (received, adjusted, shipped);
        self.stock_version += 1;
        Some(())
    }
}

// Groups of order statuses, as values of the filter `status_in`, and the events of orders.

export const TO_SHIP = 'PAID,CONFIRMED';
export const IN_PRESALE = 'DEPOSIT_PAID,AWAITING_BALANCE';
export const AFTER_PAYMENT = 'PAID,ON_HOLD,SHIPPED,DELIVERED,COMPLETED,CLOSED';
export const NOT_CANCELLED = `CREATED,CONFIRMED,${IN_PRESALE},${AFTER_PAYMENT}`;

export const ORDER_EVENTS = `created confirmed deposit_paid balance_due paid payment_received held released shipped delivered
  completed closed refunding cancelled edited address_changed noted tagged`
  .split(/\s+/)
  .map(name => `order.order.${name}`);

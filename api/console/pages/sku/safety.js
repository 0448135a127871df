// The safety stock of a SKU with the inputs of its calculation, and its own threshold for alerts.

import { send, useRefreshEvery, useResource } from '../../lib/api.js';
import { number } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Tool } from '../../../browser/components/basic.js';
import { FormDialog } from '../../components/dialog-form.js';
import { Select } from '../../../browser/components/fields.js';
import { Count } from '../../components/inputs.js';
import { useLocations } from '../../components/locations.js';
import { Card, Pairs, UnloadedCard } from '../../components/page.js';

/** @typedef {import('../../../browser/types').SafetyPolicy} SafetyPolicy */
/** @typedef {import('../../components/form.js').Binder} Binder */
/** @typedef {{ id: string, name: string }[]} Locations */

/** Interval at which a policy is read until it is calculated, in ms. */
const POLL_MS = 500;
const SERVICE_LEVELS = [0.8, 0.85, 0.9, 0.92, 0.95, 0.97, 0.975, 0.98, 0.99, 0.995, 0.999];

const units = (/** @type {number} */ n) => t('{n} unit|{n} units', { n });
const percent = (/** @type {number} */ level) => number(level, { style: 'percent', maximumFractionDigits: 1 });
/** @param {SafetyPolicy} policy @param {string} location */
const quantityAt = (policy, location) => policy.locations.find(one => one.location_id === location)?.quantity;

/** @param {{ sku: import('../../../browser/types').Sku }} props */
export function Safety({ sku }) {
  const path = `/stock/safety-policies/${sku.id}`;
  const { data, error } = useResource(path);
  const locations = useLocations();
  const [editing, setEditing] = useState(false);
  useRefreshEvery(data?.computed === null && POLL_MS);
  if (!data || !locations.length) return html`<${UnloadedCard} error=${error} rows=${2} />`;

  /** @type {SafetyPolicy} */
  const policy = data;
  const { computed, low_threshold, service_level, lead_time_days, quantity_max } = policy;
  return html`
    <${Card}
      title=${t('Safety stock')}
      foot=${policy.mode === 'DYNAMIC' && t('Service factor × deviation of daily sales × √lead time. Recalculated every hour.')}
      end=${
        may('stock:write') && html`
          <${Tool} kind="quiet" icon="pencil" label=${t('Change safety stock')} onClick=${() => setEditing(true)} />
        `
      }>
      <div class="stack">
        <${Pairs}
          end
          of=${[
            [t('Withheld from sale'), computed === null ? '…' : units(computed)],
            [t('Alert threshold'), low_threshold === null ? t('As for the shop') : units(low_threshold)],
            service_level && [t('Service level'), percent(service_level)],
            lead_time_days && [t('Lead time in days'), number(lead_time_days)],
            quantity_max !== null && [t('Maximum per location'), units(quantity_max)],
          ]}
        />
        ${locations.map(location => html`
          <${AtLocation} policy=${policy} ...${location} />
        `)}
      </div>
    <//>
    ${editing && html`<${Edit} ...${{ policy, locations, path }} onClose=${() => setEditing(false)} />`}
  `;
}

/** @param {{ policy: SafetyPolicy, id: string, name: string }} props */
function AtLocation({ policy, id, name }) {
  const quantity = quantityAt(policy, id);
  if (quantity === undefined) return null;
  const inputs = policy.inputs
    .filter(one => one.location_id === id)
    .flatMap(one => [
      [t('Shipped in {n} day|Shipped in {n} days', { n: one.days }), number(one.units_sold)],
      [t('Per day'), [one.daily_mean, one.daily_deviation].map(n => number(n, { maximumFractionDigits: 2 })).join(' ± ')],
      [t('Service factor'), number(one.service_factor)],
      [t('Sales in the lead time'), number(one.lead_time_demand)],
    ]);
  return html`<${Pairs} end of=${[[html`<b class="strong">${name}</b>`, units(quantity)], ...inputs]} />`;
}

/** @param {{ policy: SafetyPolicy, locations: Locations, path: string, onClose: () => void }} props */
function Edit({ policy, locations, path, onClose }) {
  const initial = {
    ...policy,
    service_level: String(policy.service_level ?? 0.95),
    lead_time_days: policy.lead_time_days ?? 7,
    quantities: Object.fromEntries(locations.map(({ id }) => [id, quantityAt(policy, id) ?? null])),
  };
  /** @param {typeof initial} values */
  const write = ({ mode, low_threshold, quantities, service_level, lead_time_days, window_days, quantity_max, version }) => {
    const levels = Object.entries(quantities).flatMap(([location_id, quantity]) => (quantity ? { location_id, quantity } : []));
    const rule =
      mode === 'MANUAL'
        ? { locations: levels }
        : { service_level: Number(service_level), lead_time_days, window_days, quantity_max };
    return send('PUT', path, { mode, low_threshold, ...rule }, { version });
  };
  const modes = [
    ['MANUAL', t('A fixed number of units')],
    ['DYNAMIC', t('Calculated from sales')],
  ];
  return html`
    <${FormDialog} title=${t('Safety stock')} note=${t('Buyers can’t order these units.')} ...${{ initial, write, onClose }}>
      ${(/** @type {Binder} */ field, /** @type {typeof initial} */ values) => html`
        <${Select} ...${field('mode', t('Type'))} options=${modes} />
        ${values.mode === 'MANUAL' ? (
          locations.map(({ id, name }) => html`<${Count} key=${id} ...${field(`quantities/${id}`, name)} placeholder="0" />`)
        ) : html`
          <${DynamicFields} field=${field} />
        `}
        <${Count}
          ...${field('low_threshold', t('Alert threshold'))}
          placeholder=${t('As for the shop')}
          help=${t('Stock is low when this many units or fewer are available.')}
        />
      `}
    <//>
  `;
}

/** @param {{ field: Binder }} props */
const DynamicFields = ({ field }) => html`
  <${Select}
    ...${field('service_level', t('Service level'))}
    options=${SERVICE_LEVELS.map(level => [String(level), percent(level)])}
    help=${t('The chance that the stock lasts until the next delivery.')}
  />
  <${Count} ...${field('lead_time_days', t('Lead time in days'))} />
  <${Count} ...${field('window_days', t('Days of sales to use'))} placeholder="28" />
  <${Count}
    ...${field('quantity_max', t('Maximum per location'))}
    placeholder=${t('No limit')}
    help=${t('Without one, a single day of large sales withholds at most half of the stock.')}
  />
`;

// The audit trail: who changed what, when and from which address, with the values before and after.

import { useResource } from '../lib/api.js';
import { money, number, time } from '../../browser/lib/format.js';
import { colon, t } from '../../browser/lib/i18n.js';
import { href, route } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { html, useState } from '../../browser/lib/ui.js';
import { actorKind, actorName } from '../components/actor.js';
import { useAgent } from '../components/agents.js';
import { Icon, OrderNo, Time } from '../../browser/components/basic.js';
import { Dialog } from '../../browser/components/dialog.js';
import { logEntry } from '../components/log-entry.js';
import { useLocations } from '../components/locations.js';
import { Page, Pairs } from '../components/page.js';
import { Empty } from '../components/state.js';
import { DataTable } from '../components/table.js';
import { differences, fieldName, shortText, valueText } from './audit/values.js';
import { agentOf, iconOf, names, pageOf } from './changes/events.js';
import { offerText } from './promotion/types.js';
import { routeOf } from './stock/transfers.js';

/** @typedef {import('../../browser/types').AuditRecord} AuditRecord */
/** @typedef {import('../../browser/types').AuditChange} Change */

/** Number of values that a row of the list shows. */
const VALUES_SHOWN = 2;
/** Secret fields whose change people should notice. */
const TELLING_SECRETS = ['password_hash', 'encrypted_keys'];
/** The objects that name a record best, in this order. Others come after them. */
const HEADLINES = ['reversal', 'aftersale', 'wallet_credit', 'refund', 'order', 'transfer', 'reservation', 'product'];
const NAMED_BY_ORDER = ['order', 'aftersale', 'refund'];

const topics = () => ({
  money: t('Money'),
  prices: t('Prices'),
  stock: t('Stock'),
  access: t('Passwords and access'),
  orders: t('Orders'),
  catalog: t('Catalogue'),
  customers: t('Customers'),
  settings: t('Settings'),
  sign_ins: t('Sign-ins'),
  exports: t('Exports'),
});

/** @returns {Record<import('../../browser/types').AuditAmount['kind'], string>} */
const amountNames = () => ({
  UNPAID: t('Shipped but not paid'),
  WAIVED: t('No longer charged'),
  LOST: t('Goods that did not come back'),
  DAMAGED: t('Goods that came back damaged'),
  BUNDLE_CONTENTS: t('Worth of the contents'),
  BUNDLE_PRICE: t('Price of the bundle'),
  SPENT_SINCE: t('Spent from the wallet since, at least'),
  IN_WALLET: t('In the wallet now'),
  PAID_BACK: t('Paid back to the buyer'),
  PAID_OUT: t('Paid out to the agent'),
  COUPONS_RETURNED: t('Worth of the coupons given back'),
  MARKED_DAMAGED: t('Goods marked as damaged'),
  WRITTEN_OFF: t('Goods written off'),
  LOST_IN_TRANSIT: t('Goods lost in transit'),
  MISSING: t('Goods missing from stock'),
  TAKEN_OUT: t('Goods taken out without an order'),
  SALE_PRICE: t('Price in the sale'),
  USUAL_PRICE: t('Usual price'),
  GIFTS: t('Worth of the gifts'),
  DISCOUNTED: t('Saved by discounts and price lists'),
  REGROUPED: t('Price of the variants concerned'),
  REVIEWED: t('Amount concerned'),
  REDIRECTED: t('Order sent to another address'),
  NOT_REFUNDED: t('Returned goods that are not refunded'),
  DISPATCHED: t('Goods sent to another location'),
  NOT_DELIVERED: t('Goods no longer expected'),
  REPLACED: t('Goods sent in exchange'),
  RESTOCKED: t('Goods booked back into stock'),
  FOREIGN_GOODS: t('Goods priced in another currency'),
  SHIPPING_WAIVED: t('Shipping not charged'),
  STILL_EXPECTED: t('Goods still expected'),
  TO_REFUND: t('To refund'),
  FEES: t('Provider fees'),
});

/** Returns the money at stake in some changes, as pairs of a label and a value. @param {Change[]} changes */
function amountsOf(changes) {
  /** @type {Map<string, import('../../browser/types').AuditAmount>} */
  const sums = new Map();
  for (const { kind, amount } of changes.flatMap(change => change.amounts ?? [])) {
    const key = `${kind} ${amount.currency}`;
    // Each step of an order repeats what is due.
    const earlier = kind === 'UNPAID' ? 0 : (sums.get(key)?.amount.amount ?? 0);
    const total = kind === 'USUAL_PRICE' ? Math.max(earlier, amount.amount) : earlier + amount.amount;
    sums.set(key, { kind, amount: { ...amount, amount: total } });
  }
  const n = changes.reduce((sum, change) => sum + (change.unpriced_units ?? 0), 0);
  const valued = [...sums.values()].filter(({ kind, amount }) => amount.amount || !n || kind === 'SHIPPING_WAIVED');
  return [
    ...(n ? [[t('Units priced 0'), number(n)]] : []),
    // A fee of 0 can be an unknown one.
    ...valued.map(({ kind, amount }) => [amountNames()[kind], amount.amount || kind !== 'SHIPPING_WAIVED' ? money(amount) : '–']),
  ];
}

/** Returns the number and the value of new coupons, as pairs of a label and a value. @param {AuditRecord['coupons']} coupons */
const couponFigures = coupons => [
  ...(coupons ? [[t('Coupons issued'), `${number(coupons.count)} × ${offerText(coupons.promotion)}`]] : []),
  ...(coupons?.worth ? [[t('Worth at most'), money(coupons.worth)]] : []),
];

/** Returns the size of some changes' offers, as pairs of a name and a text. @param {Change[]} changes */
const offerFigures = changes =>
  changes
    .flatMap(change => change.offers ?? [])
    .map(({ name, worth, unpriced_units: n, uses_max, given, promotion, foreign_prices = [] }) => {
      const { budget_minor: amount, currency } = /** @type {any} */ (promotion ?? {});
      const figures = [
        ...foreign_prices.map(({ price, usual }) =>
          t('other currency: {worth} for {price}', { worth: money(usual), price: money(price) }),
        ),
        promotion && offerText(promotion),
        n && t('units priced 0: {n}', { n }),
        worth && (worth.amount || !n) && t('saves up to {amount} each time', { amount: money(worth) }),
        uses_max && t('limited to {n}', { n: uses_max }),
        amount && t('budget of {amount}', { amount: money({ amount, currency }) }),
        given?.amount && t('{amount} given so far', { amount: money(given) }),
      ];
      return [name, figures.filter(Boolean).join(' · ')];
    })
    .filter(([, text]) => text);

const AGENT_HEADLINES = ['agent_delivery', 'agent_movement', 'agent'];

/** Returns the change that names a record. @param {AuditRecord} record */
const headline = ({ changes }) =>
  [...HEADLINES, ...AGENT_HEADLINES].map(kind => changes.find(change => change.aggregate === kind)).find(Boolean) ?? changes[0];

/** @param {Change} change @param {AuditRecord} record */
function eventName({ type, amounts, data, before }, { changes }) {
  // An existing account gets its profile with the first change, such as a referrer or a level.
  if (type === 'buyers.customer.created' && !changes.some(change => change.type === 'customer.account.created'))
    return names()['buyers.customer.changed'];
  // The type names only the status to which an approval leads.
  if (type === 'aftersale.case.awaiting_return' && before) return `${t('After-sales')} · ${t('Approved')}`;
  // The types of movements do not tell a loss from a correction.
  if (amounts && (type.startsWith('inventory.') || ['PAID_BACK', 'REDIRECTED'].includes(amounts[0].kind)))
    return amountNames()[amounts[0].kind];
  if (/** @type {{ movement?: string }} */ (data)?.movement === 'REPAIRED') return t('Damaged goods restored');
  // Signing out and the expiry of a sign-in are the same event.
  return type.endsWith('.session.deleted') ? t('Signed out') : (names()[type] ?? type);
}

/** @param {Change} change */
function objectName(change) {
  const { aggregate, aggregate_id: id, name } = change;
  if (agentOf(change)) return html`<${AgentName} id=${agentOf(change)} />`;
  if (aggregate === 'transfer' && may('stock:read')) return html`<${TransferName} id=${id} />`;
  if (name === '(erased)') return t('(erased)');
  return NAMED_BY_ORDER.includes(aggregate) && name ? html`<${OrderNo} short of=${name} />` : name;
}

/** @param {{ id: string }} props */
function TransferName({ id }) {
  const [locations, { data: transfer }] = [useLocations(), useResource(`/stock/transfers/${id}`)];
  if (!transfer) return '…';
  const [first, ...others] = transfer.lines;
  return html`
    <${SkuName} id=${first.sku_id} />
    ${`${others.length ? ` +${others.length}` : ''} · ${routeOf(locations, transfer)}`}
  `;
}

/** Shows the amount of a reversal if its change does not contain it. @param {{ change: Change }} props */
function ReversalAmount({ change: { aggregate, aggregate_id: id, after, amounts } }) {
  const isMissing = aggregate === 'reversal' && !amounts && !(/** @type {any} */ (after)?.amount);
  const amount = useResource(isMissing && may('payments:read') && `/reversals/${id}`).data?.amount;
  return (
    amount && html`
      <span>
        <span class="faint">${t('Amount')}</span> <b class="strong">${money(amount)}</b>
      </span>
    `
  );
}

/** @param {{ id: string }} props */
const LocationName = ({ id }) => useLocations().find(one => one.id === id)?.name ?? id;

/** @param {{ id: string }} props */
const AgentName = ({ id }) => useAgent(id)?.name ?? id;

/** @param {{ id: string }} props */
const CategoryName = ({ id }) => useResource(may('catalog:read') && `/categories/${id}`).data?.name ?? id;

/** @param {{ id: string }} props */
function SkuName({ id }) {
  const { data: sku } = useResource(may('catalog:read') && `/skus/${id}`);
  return sku ? `${sku.sku_code} ${sku.name}` : id;
}

/** @param {{ id: string | string[] }} props A withdrawal has a list of reviewers. */
function ActorName({ id }) {
  const people = usePeople();
  return [id]
    .flat()
    .map(actor => people.find(([known]) => known === actor)?.[1] ?? actorName({ actor }))
    .join(', ');
}

/** @param {unknown} value @param {string[]} path */
const isActor = (value, path) => /(^|_)by$/.test(path.at(-1) ?? '') && /^(stf_|key_|shop$)/.test(String(value));

/** @param {unknown} value @param {string[]} path */
const isLocation = (value, path) => !!value && /(^|_)location_id$/.test(path.at(-1) ?? '');

/** @param {unknown} value @param {string[]} path */
const isAgent = (value, path) => !!value && /(agent|referrer)_id$/.test(path.at(-1) ?? '');

/** Shows a value, and actors, agents, locations, SKUs and categories by their names. @param {{ value: unknown, path: string[] }} props */
function Value({ value, path }) {
  if (isActor(value, path)) return html`<${ActorName} id=${value} />`;
  if (isAgent(value, path)) return html`<${AgentName} id=${value} />`;
  if (isLocation(value, path)) return html`<${LocationName} id=${value} />`;
  const kind = path.at(-1)?.match(/(sku|category)_ids$|^(sku|parent)_id$/);
  const ids = [value ?? []].flat();
  if (!kind || !ids.length) return valueText(value, path);
  const Name = kind[0].startsWith('sku') ? SkuName : CategoryName;
  return ids.map((id, at) => html`
    ${at > 0 && ', '}
    <${Name} id=${id} />
  `);
}

/** @param {unknown} value @param {string[]} path */
const shortValue = (value, path) =>
  isActor(value, path) ||
  isAgent(value, path) ||
  isLocation(value, path) ||
  /^(category_ids|parent_id|sku_id)$/.test(path.at(-1) ?? '') ? html`
    <${Value} value=${value} path=${path} />
  ` : (
    shortText(value, path)
  );

/** @param {Change} change */
const isOfAgents = change => change.type.startsWith('agent.');

/** The most telling values of a record. @param {AuditRecord} record */
function summary(record) {
  const { coupons } = record;
  // A commission's amount or status would be mistaken for that of its order.
  const changes = record.changes.filter(change => isOfAgents(headline(record)) || !isOfAgents(change));
  // The steps of a replacement only follow from those of its case.
  const isOfCase = changes.some(change => change.aggregate === 'aftersale');
  // The changes of refunds, payment and order only follow from that of a reversal.
  const reversals = changes.filter(change => change.aggregate === 'reversal');
  // An agent's balance only follows from a commission, a withdrawal or a correction.
  const causes = changes.filter(change => !['agent_balance', 'balance_entry'].includes(change.aggregate));
  const telling = reversals.length ? reversals : causes.filter(change => !isOfCase || change.aggregate !== 'order');
  const rows = telling.flatMap(change => differences(change).map(row => ({ ...row, isNew: !change.before })));
  const amounts = [...couponFigures(coupons), ...amountsOf(changes), ...offerFigures(changes).slice(0, 1)].slice(0, VALUES_SHOWN);
  // An offer is the state after a change, so it must not displace the change.
  const isOfferChanged = changes.some(change => change.offers && change.before);
  // The name of the event tells the first status, and counters begin at 0.
  const shown = rows
    .filter(row => !row.isNew || (row.path[0] !== 'status' && row.after !== 0))
    .filter(row => !reversals.length || !/_(id|nos)$/.test(row.path[0]))
    .sort((a, b) => a.rank - b.rank)
    .slice(0, isOfferChanged ? VALUES_SHOWN : VALUES_SHOWN - amounts.length);
  if (!changes.some(change => change.readable)) return html`<span class="faint">${t('You may not read these values.')}</span>`;
  const figures = amounts.map(([label, value]) => html`
    <span>
      <b class="strong">${value}</b>
      ${!changes.some(change => change.offers && change.name === label) && ` ${label}`}
    </span>
  `);
  return html`
    <span class="audit-values">
      ${reversals.length > 0 && html`<${ReversalAmount} change=${reversals[0]} />`}
      ${!isOfferChanged && figures}
      ${shown.map(({ path, before, after, isNew }) => html`
        <span>
          <span class="faint">${fieldName(path)}</span>
          ${isNew || (path.length > 1 && before === undefined) ? ' ' : [' ', shortValue(before, path), ' → ']}
          <b class="strong">${shortValue(after, path)}</b>
        </span>
      `)}
      ${isOfferChanged && figures}
    </span>
  `;
}

/** @param {AuditRecord} record */
const who = record => html`
  <span class="line">
    ${record.actor && html`<${Icon} name=${actorKind(record.actor)[1]} size="s" />`}
    <span class="two-lines">
      <span class="audit-name">${actorName(record) ?? t('Not recorded')}</span>
      ${record.password_reset ? html`
        <small class="bad">${t('Password reset by staff')}</small>
      ` : html`
        <small class="faint mono not-phone">${record.address}</small>
      `}
    </span>
  </span>
`;

/** The staff and the keys by which the list can be filtered. @returns {[string, string][]} */
function usePeople() {
  const { data: staff } = useResource(may('staff:read') && '/staff', { limit: 200 });
  const { data: keys } = useResource(may('api_keys:read') && '/api-keys', { limit: 200 });
  /** @type {{ id: string, name?: string }[]} */
  const all = [...(staff?.data ?? []), ...(keys?.data ?? []), { id: 'shop' }];
  const { actor } = route.value.query;
  if (actor && !all.some(one => one.id === actor)) all.push({ id: actor });
  return all.map(({ id, name }) => [
    id,
    actorName({ actor: id, [id.startsWith('stf_') ? 'actor_name' : 'actor_label']: name }) ?? id,
  ]);
}

export default function Audit() {
  const [open, setOpen] = useState(/** @type {AuditRecord | undefined} */ (undefined));
  const { actor, object, topic_in } = route.value.query;
  /** @param {AuditRecord} record */
  const what = record => {
    const change = headline(record);
    return html`
      <button type="button" class="audit-open" aria-haspopup="dialog" onClick=${() => setOpen(record)}>
        <${Icon} name=${iconOf(change.type)} size="s" />
        <span class="two-lines">
          <b class="strong cut">${eventName(change, record)}</b>
          <small class="faint cut">${[change, ...record.changes].map(objectName).find(Boolean)}</small>
        </span>
      </button>
    `;
  };
  /** @type {import('../components/table.js').Column[]} */
  const columns = [
    { id: 'what', label: t('What'), cut: true, width: '28%', phone: 'title', cell: what },
    { id: 'values', label: t('Before and after'), cut: true, width: '42%', phone: 'sub', cell: summary },
    { id: 'who', label: t('Who'), width: '20%', phone: 'end', cell: who },
    { id: 'at', label: t('When'), tight: true, phone: 'state', cell: row => html`<${Time} at=${row.time} exact />` },
  ];
  return html`
    <${Page}
      title=${t('Audit trail')}
      note=${t('What staff and programs have changed. Open a row for all its values.')}
      call=${{ path: '/audit', query: { actor, object, topic_in } }}>
      <${DataTable}
        id="audit"
        label=${t('Audit trail')}
        path="/audit"
        count=${false}
        views=${[
          { label: t('All'), query: {} },
          ...Object.entries(topics()).map(([topic_in, label]) => ({ label, query: { topic_in } })),
        ]}
        filters=${[
          { id: 'actor', label: t('Who'), type: 'one', options: usePeople() },
          { id: 'created', label: t('Date'), type: 'date' },
          { id: 'object', label: t('One object'), type: 'exact' },
        ]}
        columns=${columns}
        onOpen=${setOpen}
        empty=${
          html`<${Empty} icon="history" title=${t('No changes yet')}>
            ${t('Changes appear here as soon as staff or programs make them.')}
          <//>`
        }
      />
      ${open && html`<${RecordDialog} record=${open} onClose=${() => setOpen(undefined)} />`}
    <//>
  `;
}

/** @param {{ record: AuditRecord, onClose: () => void }} props */
function RecordDialog({ record, onClose }) {
  const first = headline(record);
  const { actor, address, password_reset: reset } = record;
  const person = actor && html`
    <a href=${href('/audit', { actor })} onClick=${onClose}>
      ${actorName(record)}
    </a>
  `;
  return html`
    <${Dialog} title=${eventName(first, record)} size="l" onClose=${onClose}>
      <div class="stack">
        <${Pairs}
          of=${[
            [t('Who'), person ?? t('Not recorded')],
            [t('When'), time(record.time, { dateStyle: 'long', timeStyle: 'medium' })],
            reset && [t('Password reset by staff'), `${actorName(reset)} · ${time(reset.time, { dateStyle: 'long' })}`],
            ...couponFigures(record.coupons),
            address && [t('IP address'), html`<span class="mono">${address}</span>`],
            logEntry(record.log_index),
          ]}
        />
        ${[first, ...record.changes.filter(change => change !== first)].map(change => html`
          <${ChangeDetails} change=${change} record=${record} onLeave=${onClose} />
        `)}
      </div>
    <//>
  `;
}

/** @param {{ change: Change, record: AuditRecord, onLeave: () => void }} props */
function ChangeDetails({ change, record, onLeave }) {
  const { aggregate_id: object, readable, secrets = [] } = change;
  const { reason, note, quantity } = /** @type {{ reason?: string, note?: string, quantity?: number }} */ (change.data ?? {});
  const secret = secrets.filter(name => TELLING_SECRETS.includes(name));
  const [rows, page, amounts] = [differences(change), pageOf(change), amountsOf([change])];
  // A document that exists only once has a small number as its id, which tells a reader nothing.
  const name = objectName(change) ?? (/_0{20}/.test(object ?? '') ? '' : object);
  return html`
    <section class="audit-change">
      <div class="line" data-wrap>
        <b class="strong">${eventName(change, record)}</b>
        ${page ? html`<a href=${page}>${name || t('Open')}</a>` : html`<span>${name}</span>`}
        ${object && html`
          <a class="small push" href=${href('/audit', { object })} onClick=${onLeave}>
            ${t('All its changes')}
          </a>
        `}
      </div>
      <${ReversalAmount} change=${change} />
      ${(reason || note) && html`
        <p class="dim small">
          ${t('Reason')}
          ${colon()}
          ${reason || note}
        </p>
      `}
      ${!readable && html`<p class="faint small">${t('You may not read these values.')}</p>`}
      ${amounts.length > 0 && html`<${Pairs} of=${[quantity !== undefined && [t('Quantity'), number(quantity)], ...amounts]} />`}
      ${change.offers && html`<${Pairs} of=${offerFigures([change])} />`}
      ${rows.length + secret.length > 0 && html`
        <table class="table">
          <thead>
            <tr>
              <th>${t('Field')}</th>
              <th>${t('Before')}</th>
              <th>${t('After')}</th>
            </tr>
          </thead>
          <tbody>
            ${rows.map(({ path, before, after }) => html`
              <tr>
                <td class="dim">${fieldName(path)}</td>
                <td>
                  <${Value} value=${before} path=${path} />
                </td>
                <td class="strong">
                  <${Value} value=${after} path=${path} />
                </td>
              </tr>
            `)}
            ${secret.map(field => html`
              <tr>
                <td class="dim">${fieldName([field])}</td>
                <td class="faint" colspan="2">
                  ${t('Changed. The values are secret.')}
                </td>
              </tr>
            `)}
          </tbody>
        </table>
      `}
    </section>
  `;
}

// The frame of the reports of losses and discounts: their period and their tabs.

import { money, today } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { route, setQuery } from '../../../browser/lib/router.js';
import { html } from '../../../browser/lib/ui.js';
import { OrderNo, Time } from '../../../browser/components/basic.js';
import { Text } from '../../../browser/components/fields.js';
import { Page, Tabs } from '../../components/page.js';
import { Banner } from '../../components/state.js';

/** Time from the first to the last of 30 days. */
const PERIOD_MS = 29 * 24 * 3_600_000;

export function chosenPeriod() {
  // In the URL, `from` is the position of the table's page.
  const { since, until } = route.value.query;
  return { from: since ?? new Date(Date.parse(today()) - PERIOD_MS).toISOString().slice(0, 10), to: until ?? today() };
}

/**
 * @param {string} time The field whose time phones show below the customer.
 * @returns {import('../../components/table.js').Column[]}
 */
export const orderColumns = time => [
  { id: 'order', label: t('Order'), tight: true, phone: 'title', cell: row => html`<${OrderNo} of=${row.order_no} short />` },
  {
    id: 'customer',
    label: t('Customer'),
    cut: true,
    width: '30%',
    phone: 'sub',
    cell: row => html`
      ${row.customer_name ?? row.customer_id}
      <div class="only-phone">
        <${Time} at=${row[time]} exact />
      </div>
      ${unvaluedGoods(row) && html`<small class="unvalued-goods">${unvaluedGoods(row)}</small>`}
    `,
  },
];

/**
 * Describes the goods that the amounts of a row or a total understate.
 * @param {Pick<import('../../../browser/types').DiscountTotal, 'foreign_goods' | 'unpriced_units'>} row
 */
export const unvaluedGoods = ({ foreign_goods: foreign, unpriced_units: units }) =>
  [
    foreign &&
      t('other currency: {worth} for {price}', {
        worth: foreign.worth.map(one => money(one)).join(' + '),
        price: money(foreign.charged),
      }),
    units && t('units priced 0: {n}', { n: units }),
  ]
    .filter(Boolean)
    .join(' · ');

/** @param {{ label: string, name: string, day: string }} props */
const DayField = ({ label, name, day }) => html`
  <${Text}
    type="date"
    label=${label}
    max=${today()}
    value=${day}
    onInput=${(/** @type {string} */ next) => next >= '2000' && setQuery({ [name]: next, cursor: undefined, from: undefined })}
  />
`;

/** @param {{ path: string, note: string, complete?: boolean, children: any }} props `path` is that of the report in the API. */
export function LossesFrame({ path, note, complete, children }) {
  const [period, { since, until }] = [chosenPeriod(), route.value.query];
  const tabs = [
    ['/losses', t('Losses')],
    ['/losses/discounts', t('Discounts')],
  ];
  return html`
    <${Page}
      title=${t('Losses')}
      note=${note}
      call=${{ path, query: period }}
      actions=${
        html`
          <${DayField} label=${t('From')} name="since" day=${period.from} />
          <${DayField} label=${t('To')} name="until" day=${period.to} />
        `
      }>
      <${Tabs} of=${tabs} label=${t('Losses')} query=${{ since, until }} />
      ${complete === false && html`
        <${Banner} tone="warn" text=${t('There are too many orders to include all of them. A shorter period may help.')} />
      `}
      ${children}
    <//>
  `;
}

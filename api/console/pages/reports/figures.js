// A figure of a report: its value, its change, its definition, and the link to its orders.

import { money, number } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { href, route } from '../../../browser/lib/router.js';
import { html } from '../../../browser/lib/ui.js';
import { Menu } from '../../components/menu.js';
import { changeText, valueOf } from '../today/figures.js';

export { valueOf };

/** @typedef {{ name: string, about: string, isCount?: boolean, lessIsBetter?: boolean }} Term */

/** Reports behind whose numbers people expect orders, and not goods. */
const OPEN_AT_ORDERS = ['/reports/customers', '/reports/coupons', '/reports/tax'];

/** The figures of sales, by their names in the API. @returns {Record<string, Term>} */
export const salesFigures = () => ({
  total_sales: {
    name: t('Total sales'),
    about: t(
      'Net sales plus shipping and tax: what buyers paid, less what you refunded. An order counts on the day it is paid in full. Imported orders count too, except in the tax report unless you include them.',
    ),
  },
  net_sales: { name: t('Net sales'), about: t('Gross sales less discounts and returns, without shipping and tax.') },
  gross_sales: {
    name: t('Gross sales'),
    about: t('The price of the goods in paid orders, before discounts and returns, without tax.'),
  },
  discounts: {
    name: t('Discounts'),
    about: t('What promotions, coupons and your staff took off the goods, without tax.'),
    lessIsBetter: true,
  },
  coupon_discounts: {
    name: t('Coupon discounts'),
    about: t(
      'What coupons took off the goods, without tax. Automatic promotions and free shipping do not count. If your prices include tax, the order shows a larger discount: this one plus its tax.',
    ),
    lessIsBetter: true,
  },
  returns: {
    name: t('Returns'),
    about: t('Refunds for goods, without tax. They count on the day they are approved, not on the day of the sale.'),
    lessIsBetter: true,
  },
  shipping: { name: t('Shipping'), about: t('Shipping fees after their discounts and refunds, without tax.') },
  taxable: { name: t('Sales before tax'), about: t('Net sales plus shipping, whether they were taxed or not.') },
  tax: { name: t('Tax'), about: t('Tax charged, less tax refunded.') },
  orders: { name: t('Orders'), about: t('Orders that were paid in full, even if they were refunded later.'), isCount: true },
  average_order: { name: t('Average order'), about: t('Gross sales less discounts, divided by the number of orders.') },
  units: { name: t('Units sold'), about: t('Units in paid orders, even if they were returned later.'), isCount: true },
  returned_units: { name: t('Units returned'), about: t('Units that were refunded.'), isCount: true, lessIsBetter: true },
  new_customers: { name: t('New customers'), about: t('Customers who paid their first order.'), isCount: true },
});

/** Writes a value of one of `salesFigures`. @param {Term} term @param {any} figure @param {string} currency */
export function salesText(term, figure, currency) {
  const value = valueOf(figure);
  if (value === null) return '–';
  return term.isCount ? number(value) : money({ amount: Math.round(value), currency });
}

/** The name of a figure, which opens its definition. @param {{ name: string, about: any }} props */
export const Definition = ({ name, about }) => html`
  <${Menu} look="term" label=${name}>
    <div class="pad">
      <b>${name}</b>
      <p>${about}</p>
    </div>
  <//>
`;

/**
 * The change against the compared range. There is none from zero.
 * @param {{ value: any, before: any, lessIsBetter?: boolean }} props
 */
export function Change({ value, before, lessIsBetter = false }) {
  const [now, then] = [valueOf(value), valueOf(before)];
  if (now === null || !then) return null;
  return html`
    <b class="change" data-tone=${now === then ? undefined : now < then === lessIsBetter ? 'good' : 'bad'}>
      ${changeText(now, then)}
    </b>
  `;
}

/**
 * Returns the address of the rows behind a cell. `name` is the cell's in the trail, and `metric` one of `salesFigures`.
 * @param {string | undefined} cell @param {string} name @param {string} [metric]
 */
export const drillHref = (cell, name, metric) =>
  cell &&
  href('/reports/drill', {
    cell,
    name,
    metric,
    level: OPEN_AT_ORDERS.includes(route.value.path) ? 'orders' : undefined,
    report: route.value.path,
    view: new URLSearchParams(route.value.query).toString(),
  });

/** @param {{ cell?: string, name: string, metric?: string, children: any }} props */
export const DrillLink = ({ cell, name, metric, children }) =>
  cell ? html`
    <a class="drill" href=${drillHref(cell, name, metric)}>
      ${children}
    </a>
  ` : (
    children
  );

/** Names the compared value, unless both are zero. @param {any} value @param {any} before @param {(figure: any) => string} show */
export const versus = (value, before, show) =>
  valueOf(before) !== null && !!(valueOf(value) || valueOf(before)) && t('vs {value}', { value: show(before) });

/**
 * One of a report's main figures, for a `.figures` row. `value` and `before` are counts, amounts or ratios of the API.
 * @param {Term & { value: any, before?: any, show?: (figure: any) => string, cell?: string, metric?: string, note?: any }} props
 */
export function ReportFigure({ name, about, lessIsBetter, value, before, show = plainText, cell, metric, note }) {
  return html`
    <div class="figure">
      <span class="name">
        <${Definition} name=${name} about=${about} />
      </span>
      <span class="value">
        <${DrillLink} ...${{ cell, name, metric }}>${valueOf(value) === null ? '–' : show(value)}<//>
      </span>
      <span class="move">
        <${Change} ...${{ value, before, lessIsBetter }} /> ${note ?? versus(value, before, show)}
      </span>
    </div>
  `;
}

/** @param {{ metric: string, total: any }} props `total` is a row of a report of sales. */
export function SalesFigure({ metric, total }) {
  const term = salesFigures()[metric];
  return html`
    <${ReportFigure}
      ...${term}
      metric=${metric}
      cell=${total.cell}
      value=${total.figures[metric]}
      before=${total.compared?.figures[metric]}
      show=${(/** @type {any} */ figure) => salesText(term, figure, total.currency)}
    />
  `;
}

/** Returns the figure of sales that a parameter of the address names. @param {string} parameter @param {string} usual */
export function chosenMetric(parameter, usual) {
  const metric = route.value.query[parameter];
  return Object.hasOwn(salesFigures(), metric) ? metric : usual;
}

/** Writes a count, an amount, or a ratio as a percentage. @param {any} figure */
function plainText(figure) {
  if (typeof figure === 'number') return number(figure);
  return 'amount' in figure ? money(figure) : number(figure.value, { style: 'percent', maximumFractionDigits: 1 });
}

// Warns of orders that were placed while a price was far too low, until they are shipped.

import { useResource } from '../lib/api.js';
import { money } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { href } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { html } from '../../browser/lib/ui.js';
import { Banner } from './state.js';

/** Number of warnings above a list. The next ones appear when these orders are dealt with. */
const SHOWN_MAX = 5;

/** @param {{ only?: string }} props the number of the order whose page this is */
export function Underpriced({ only }) {
  /** @type {import('../../browser/types').UnderpricedOrder[]} */
  const all = useResource(may('settings:read') && '/reports/tasks').data?.underpriced_orders ?? [];
  const shown = all.filter(one => !only || one.order_no === only).slice(0, SHOWN_MAX);
  return shown.map(({ order_no, name, price, usual_price }) => html`
    <${Banner}
      key=${order_no}
      tone="warn"
      text=${t('{name} was ordered at {price} instead of {usual}. Check that before you ship.', {
        name,
        price: money(price),
        usual: money(usual_price),
      })}>
      ${!only && html`<a href=${href(`/orders/${order_no}`)}>${t('Details')}</a>`}
    <//>
  `);
}

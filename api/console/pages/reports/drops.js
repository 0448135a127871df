// The episodes of unusually few orders, or of unusually many failed payments.

import { useResource } from '../../lib/api.js';
import { number, time, today, toShopTime } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html } from '../../../browser/lib/ui.js';
import { Badge } from '../../../browser/components/basic.js';
import { Page } from '../../components/page.js';
import { methodName } from '../../components/payments.js';
import { Banner, Empty, Loading } from '../../components/state.js';
import { DataTable } from '../../components/table.js';
import { dropTitle } from '../today/figures.js';

/** @typedef {import('../../../browser/types').SalesDrop} SalesDrop */

const PATH = '/reports/drops';
/** Number of orders in two weeks below which the check finds no drop. */
const ORDERS_MIN = 22;

/** The report that has the placed orders and the payments of its days. @param {SalesDrop} drop */
const reportOf = ({ since, ended_at }) =>
  href('/reports/payments', { from: toShopTime(since)[0], to: ended_at ? toShopTime(ended_at)[0] : today() });

/** @param {SalesDrop} drop */
function finding({ metric, provider, observed, usual }) {
  const values = { n: observed, usual: number(usual), method: provider && methodName(provider) };
  return metric === 'ORDERS'
    ? t('{n} order placed, usually {usual}|{n} orders placed, usually {usual}', values)
    : t('{method}: {n} payment succeeded, usually {usual}|{method}: {n} payments succeeded, usually {usual}', values);
}

/** An empty list is good news only if the check had earlier weeks to compare with. @param {{ isOff: boolean }} props */
function NoDrops({ isOff }) {
  const ago = (/** @type {number} */ days) => new Date(Date.parse(today()) - days * 86_400_000).toISOString().slice(0, 10);
  const { data, error } = useResource('/reports/payments', { from: ago(34), to: ago(21) });
  if (!data && !error) return html`<${Loading} />`;
  if (data?.totals.placed >= ORDERS_MIN)
    return html`<${Empty} icon=${isOff ? 'chart-column' : 'circle-check'} title=${t('No unusual drops')} />`;
  return html`
    <${Empty} icon="chart-column" title=${t('Too few orders to tell yet')}>
      ${t(
        'A shop needs three weeks of orders before a drop can be told from chance. A small one needs five, and about 11 orders a week.',
      )}
    <//>
  `;
}

export default function Drops() {
  const isOff = useResource('/settings').data?.drop_alerts === false;
  /** @type {import('../../components/table.js').Column[]} */
  const columns = [
    { id: 'metric', label: t('Unusual drop'), phone: 'title', cell: dropTitle },
    { id: 'observed', label: t('What was found'), phone: 'sub', cell: finding },
    { id: 'since', label: t('Compared period'), cell: drop => `${time(drop.since)} – ${time(drop.detected_at)}` },
    {
      id: 'ended_at',
      label: t('Status'),
      phone: 'state',
      cell: drop =>
        drop.ended_at ? t('Ended {time}', { time: time(drop.ended_at) }) : html`<${Badge} tone="bad">${t('Still going on')}<//>`,
    },
  ];
  return html`
    <${Page} title=${t('Unusual drops')} note=${'\u00a0'} call=${{ path: PATH }}>
      <p class="small dim">
        ${t('Every 15 minutes, the last hours and days are compared with the same times of the four weeks before.')}
      </p>
      ${isOff && html`
        <${Banner} text=${t('The check for unusual drops is turned off.')}>
          ${may('settings:write') && html`
            <a class="nowrap" href="#/settings">
              ${t('Settings')}
            </a>
          `}
        <//>
      `}
      <${DataTable}
        id="drops"
        count=${false}
        path=${PATH}
        label=${t('Unusual drops')}
        columns=${columns}
        link=${reportOf}
        empty=${html`<${NoDrops} isOff=${isOff} />`}
      />
    <//>
  `;
}

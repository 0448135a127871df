// Alerts of low, empty and refilled stock, and the shop's threshold for them.

import { send, useResource } from '../../lib/api.js';
import { number } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { alertTypes } from '../../lib/stock-control.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Button, usePost } from '../../components/actions.js';
import { statusBadge, Time } from '../../../browser/components/basic.js';
import { FormDialog } from '../../components/dialog-form.js';
import { Count } from '../../components/inputs.js';
import { Principal } from '../../components/payments.js';
import { Page } from '../../components/page.js';
import { Banner, Empty } from '../../components/state.js';
import { DataTable } from '../../components/table.js';

/** @typedef {import('../../../browser/types').StockAlert} StockAlert */

const [PATH, SETTINGS] = ['/stock/alerts', '/config/stock-alerts'];

export default function Alerts() {
  const { data: settings } = useResource(SETTINGS);
  const [editing, setEditing] = useState(false);
  const { post, failure } = usePost();
  return html`
    <${Page}
      title=${t('Alerts')}
      back=${['/stock', t('Stock')]}
      call=${{ path: PATH }}
      actions=${
        may('stock:write') && html`
          <${Button} icon="bell" onClick=${() => setEditing(true)}>
            ${t('Set up alerts')}
          <//>
        `
      }>
      ${failure}
      ${settings?.low_threshold === null && html`<${Banner} text=${t('Alerts are off, except for products with their own threshold.')} />`}
      <${DataTable}
        id="stock-alerts"
        label=${t('Alerts')}
        path=${PATH}
        count=${false}
        link=${(/** @type {StockAlert} */ alert) => href(`/stock/${alert.sku_id}`)}
        views=${[
          { label: t('All'), query: {} },
          { label: t('Needs attention'), query: { status: 'OPEN' } },
          { label: t('Seen'), query: { status: 'ACKNOWLEDGED' } },
        ]}
        columns=${columns(alert => post(`${PATH}/${alert.id}/ack`, t('Alert marked as seen')))}
        empty=${
          html`<${Empty} icon="bell" title=${t('No alerts')}>
            ${t('Products appear here when they run low, sell out or are back in stock.')}
          <//>`
        }
      />
      ${editing && settings && html`<${Settings} of=${settings} onClose=${() => setEditing(false)} />`}
    <//>
  `;
}

/** @param {(alert: StockAlert) => void} acknowledge @returns {import('../../components/table.js').Column[]} */
const columns = acknowledge => [
  { id: 'name', label: t('Product'), cut: true, width: '32%', phone: 'title', cell: alert => alert.name },
  { id: 'code', label: t('SKU'), tight: true, cell: alert => html`<span class="dim">${alert.sku_code}</span>` },
  { id: 'type', label: t('Type'), tight: true, phone: 'end', cell: alert => statusBadge(alertTypes(), alert.type) },
  { id: 'time', label: t('When'), tight: true, phone: 'sub', cell: alert => html`<${Time} at=${alert.created_at} />` },
  { id: 'available', label: t('Available then'), end: true, tight: true, cell: alert => number(alert.available) },
  { id: 'threshold', label: t('Alert threshold'), end: true, tight: true, cell: alert => number(alert.threshold) },
  { id: 'status', label: t('Status'), tight: true, phone: 'state', cell: alert => status(alert, () => acknowledge(alert)) },
];

/** @param {StockAlert} alert @param {() => void} acknowledge */
function status(alert, acknowledge) {
  if (alert.status === 'CLOSED') return html`<span class="faint">${t('Closed')}</span>`;
  if (alert.acknowledged_by)
    return html`
      <span class="dim">
        ${t('Seen')} · <${Principal} id=${alert.acknowledged_by} />
      </span>
    `;
  if (!may('stock:write')) return t('Needs attention');
  return html`
    <button type="button" class="btn" data-size="s" onClick=${acknowledge}>
      ${t('Mark as seen')}
    </button>
  `;
}

/** @param {{ of: import('../../../browser/types').AlertSettings, onClose: () => void }} props */
function Settings({ of, onClose }) {
  /** @param {typeof of} values */
  const write = ({ low_threshold, hysteresis, version }) =>
    send('PATCH', SETTINGS, { low_threshold, hysteresis: hysteresis ?? 0 }, { version });
  return html`
    <${FormDialog} title=${t('Set up alerts')} initial=${of} ...${{ write, onClose }}>
      ${(/** @type {import('../../components/form.js').Binder} */ field) => html`
        <${Count}
          autofocus
          ...${field('low_threshold', t('Alert threshold'))}
          placeholder=${t('No alerts')}
          help=${t('Stock is low when this many units or fewer are available.')}
        />
        <${Count}
          ...${field('hysteresis', t('Tolerance'))}
          placeholder="0"
          help=${t('Units that can return without ending an alert, such as those of a cancelled order.')}
        />
      `}
    <//>
  `;
}

// An agent's commissions.

import { Badge } from '../../browser/components/basic.js';
import { Select } from '../../browser/components/fields.js';
import { money, rateText } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { shortNumber } from '../../browser/lib/orders.js';
import { html, useState } from '../../browser/lib/ui.js';
import { dateText, levelText, Sums } from './agent-parts.js';
import { Records } from './records.js';

/** @returns {Record<string, string[]>} */
const statuses = () => ({
  PENDING: [t('Pending'), 'warn'],
  FROZEN: [t('Frozen'), 'info'],
  AVAILABLE: [t('Released'), 'good'],
  REVERSED: [t('Reversed'), ''],
});

/** @param {any} commission */
function releaseText({ status, flagged, release_at, released_at }) {
  if (status === 'REVERSED') return '';
  if (released_at) return t('Released on {time}', { time: dateText(released_at) });
  if (flagged) return t('In review');
  return release_at ? t('To be released on {time}', { time: dateText(release_at) }) : t('Until the order is completed');
}

/** @param {any} commission */
function row(commission) {
  const { order_no, customer_name, level, rate_bps, status, amount, earned, clawback, created_at } = commission;
  const [label, tone] = statuses()[status];
  const rows = [
    ...commission.lines.map((/** @type {any} */ line) => [commission.line_names[line.line_id - 1], money(line.amount)]),
    ...(clawback.amount ? [[t('Added to what you owe'), money(clawback)]] : []),
  ];
  const terms = [dateText(created_at), levelText(level), level > 0 && rateText(rate_bps)];
  return html`
    <span class="two-lines">
      <b>
        ${t('Order {no}', { no: shortNumber(order_no) })} · <bdi>${customer_name}</bdi>
      </b>
      <small class="faint">${releaseText(commission)}</small>
    </span>
    <span class="two-lines amount">
      <b>
        ${earned.amount !== amount.amount && html`
          <s class="faint small">${money(earned)}</s>${' '}
        `}
        ${money(amount)}
      </b>
      <${Badge} tone=${tone}>${label}<//>
    </span>
    <details class="whole">
      <summary class="dim small">${terms.filter(Boolean).join(' · ')}</summary>
      <${Sums} rows=${rows} />
    </details>
  `;
}

export function Commissions() {
  const [status, setStatus] = useState('');
  const options = [['', t('All')], ...Object.entries(statuses()).map(([code, [label]]) => [code, label])];
  return html`
    <div class="narrow">
      <${Select} label=${t('Status')} value=${status} options=${options} onInput=${setStatus} />
    </div>
    <${Records} key=${status} path=${`/commissions${status && `?status=${status}`}`} none=${t('Nothing here yet.')}>
      ${row}
    <//>
  `;
}

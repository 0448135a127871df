// An agent's monthly statements. Their months and times are those of the shop's time zone.

import { Icon } from '../../browser/components/basic.js';
import { Select } from '../../browser/components/fields.js';
import { download } from '../../browser/lib/browser.js';
import { money, monthOptions } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { shortNumber } from '../../browser/lib/orders.js';
import { html, useState } from '../../browser/lib/ui.js';
import { Sums, dateText } from './agent-parts.js';
import { get, getFile } from './api.js';
import { Failure, Loaded, useAction } from './page.js';
import { Records } from './records.js';
import { isInWechat } from './wechat.js';

/** @param {any} entry @param {string} timeZone */
function row({ cause, change, amount, balance, booked_at, order_no, reason, fee, payout }, timeZone) {
  /** @type {Record<string, string>} */
  const causes = {
    RELEASED: t('Released'),
    REVERSED: t('Reversed'),
    WITHDRAWAL_REQUESTED: t('Withdrawal of {amount} requested', { amount: money(amount) }),
    WITHDRAWAL_RETURNED: t('Withdrawal of {amount} not paid out', { amount: money(amount) }),
    WITHDRAWN: t('Paid out'),
    ADJUSTED: t('Corrections'),
    SET_OFF: order_no ? t('Kept from your refund') : t('Taken from your wallet'),
  };
  const notes = [
    dateText(booked_at, timeZone),
    order_no && t('Order {no}', { no: shortNumber(order_no) }),
    fee && t('Fee: {amount}', { amount: money(fee) }),
    payout && t('Payout: {amount}', { amount: money(payout) }),
    reason,
  ];
  return html`
    <span class="two-lines">
      <b>${causes[cause]}</b>
      <small class="faint">${notes.filter(Boolean).join(' · ')}</small>
    </span>
    <span class="two-lines amount">
      ${change.amount !== 0 && html`<b>${money(change, { sign: true })}</b>`}
      <small class="faint">${t('Balance: {amount}', { amount: money(balance) })}</small>
    </span>
  `;
}

/** @param {{ path: string, of: any }} props */
function Statement({ path, of }) {
  const { isBusy, problem, on } = useAction();
  const minus = (/** @type {any} */ sum) => money({ ...sum, amount: 0 - sum.amount });
  const rows = [
    [t('Opening balance'), money(of.opening)],
    [t('Released'), money(of.released)],
    [t('Reversed'), minus(of.reversed)],
    [t('Paid out'), minus(of.withdrawn)],
    [t('Corrections'), money(of.adjusted)],
  ];
  /** @param {string} format */
  const save = async format =>
    download(await getFile(`${path}&format=${format}`), `statement-${of.month}-${of.currency}.${format}`);
  return html`
    <section class="panel">
      <${Sums} rows=${rows} total=${[t('Closing balance'), money(of.closing)]} />
      ${isInWechat() ? html`
        <p class="dim small">${t('To download a statement, open this page in your browser.')}</p>
      ` : html`
        <div class="btn-row" aria-busy=${isBusy}>
          ${['xlsx', 'csv'].map(format => html`
            <button class="btn" onClick=${on(() => save(format))}>
              <${Icon} name="download" size="s" />
              ${format.toUpperCase()}
            </button>
          `)}
        </div>
      `}
      <${Failure} of=${problem} />
    </section>
    <${Records} path=${path} none=${t('Nothing here yet.')}>
      ${(/** @type {any} */ entry) => row(entry, of.time_zone)}
    <//>
    <p class="dim small">${t('Time zone: {zone}', { zone: of.time_zone })}</p>
  `;
}

/** @param {import('./agent-parts.js').TabProps} props */
export function Statements({ agent, currency }) {
  const [month, setMonth] = useState('');
  const path = `/agents/${agent.id}/statement?currency=${currency}`;
  const firstMonth = (/** @type {string} */ timeZone) =>
    new Date(agent.created_at).toLocaleDateString('sv', { timeZone }).slice(0, 7);
  const ofMonth = month ? `${path}&month=${month}` : path;
  return html`
    <${Loaded} load=${() => get(`${path}&limit=1`)}>
      ${(/** @type {any} */ present) => html`
        <div class="narrow">
          <${Select}
            label=${t('Month')}
            value=${month || present.month}
            options=${monthOptions(present.month, firstMonth(present.time_zone))}
            onInput=${setMonth}
          />
        </div>
        <${Loaded} key=${month} load=${async () => (month ? get(`${ofMonth}&limit=1`) : present)}>
          ${(/** @type {any} */ statement) => html`<${Statement} path=${ofMonth} of=${statement} />`}
        <//>
      `}
    <//>
  `;
}

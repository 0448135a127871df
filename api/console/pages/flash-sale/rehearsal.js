// Starts a rehearsal of a flash sale, and shows the report of the latest one.

import { send, useRefreshEvery, useResource } from '../../lib/api.js';
import { money, number, time } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Icon } from '../../../browser/components/basic.js';
import { FormDialog } from '../../components/dialog-form.js';
import { useWrite } from '../../components/edit.js';
import { Count } from '../../components/inputs.js';
import { Card, Meter, Pairs } from '../../components/page.js';
import { Banner, Reason } from '../../components/state.js';

/** @typedef {import('../../../browser/types').Rehearsal} Rehearsal */
/** @typedef {import('../../../browser/types').RehearsalReport} Report */

const POLL_MS = 1_000;

/** @param {{ rule: import('../../../browser/types').FlashSale }} props */
export function RehearseButton({ rule }) {
  const [isOpen, setOpen] = useState(false);
  const path = `/flash-sales/${rule.id}`;
  /** @type {Rehearsal | undefined} */
  const latest = useResource(`${path}/rehearsals`).data?.data[0];
  const isSoldOut = useResource(`${path}/usage`).data?.left === 0;
  return html`
    <button type="button" class="btn" disabled=${latest?.status === 'RUNNING'} onClick=${() => setOpen(true)}>
      <${Icon} name="zap" size="s" />
      ${t('Rehearse')}
    </button>
    ${isOpen && html`
      <${FormDialog}
        title=${t('Rehearse')}
        note=${t('Virtual buyers rush for the saved sale in a copy of your shop. Your real shop is not changed.')}
        verb=${t('Start rehearsal')}
        done=${t('Rehearsal started')}
        initial=${{ buyers: latest?.buyers ?? 1_000, at_once: 100, units: isSoldOut ? rule.quota : undefined }}
        write=${(/** @type {object} */ values) => send('POST', `${path}/rehearse`, values)}
        onClose=${() => setOpen(false)}>
        ${(/** @type {import('../../components/form.js').Binder} */ field) => html`
          <div class="inputs">
            <${Count} ...${field('buyers', t('Virtual buyers'))} />
            <${Count} ...${field('at_once', t('At the same time'))} />
          </div>
          <${Count}
            ...${field('units', t('Units to rehearse with'))}
            help=${t('Leave it empty to use the units and the stock that are left.')}
          />
        `}
      <//>
    `}
  `;
}

/** @param {{ id: string, locked: boolean }} props */
export function RehearsalCard({ id, locked }) {
  const path = `/flash-sales/${id}/rehearsals`;
  /** @type {Rehearsal | undefined} */
  const latest = useResource(path).data?.data[0];
  const isRunning = latest?.status === 'RUNNING';
  useRefreshEvery(isRunning && POLL_MS);
  const { busy, problem, run } = useWrite(() => {});
  if (!latest) return null;
  const stop = html`
    <button type="button" class="btn" disabled=${busy} onClick=${() => run(() => send('POST', `${path}/stop`, {}))}>
      ${t('Stop rehearsal')}
    </button>
  `;
  return html`
    <${Card} title=${t('Rehearsal')} note=${time(latest.created_at)} end=${isRunning && !locked && stop}>
      <div class="stack">
        <${Reason} of=${problem} />
        <div aria-live="polite">
          <${Banner} ...${verdict(latest)} detail=${latest.error ?? remarks(latest).join(' ')} />
        </div>
        ${isRunning && html`<${Meter} part=${(latest.report?.buyers_finished ?? 0) / latest.buyers} />`}
        ${latest.report && html`<${Pairs} of=${figures(latest.report, latest.buyers)} />`}
      </div>
    <//>
  `;
}

/** @param {Rehearsal} rehearsal @returns {{ tone?: string, text: string }} */
function verdict({ status, report, buyers }) {
  if (status === 'RUNNING') return { text: report ? t('Virtual buyers are ordering…') : t('Copying the shop…') };
  if (status === 'STOPPED') return { text: t('The rehearsal was stopped.') };
  if (status === 'SHOP_BUSY')
    return { tone: 'warn', text: t('Stopped, because real buyers had to wait. Choose a quieter time.') };
  if (status === 'NO_ROOM')
    return { tone: 'warn', text: t('The server lacks memory or disk space for the copy. Try fewer buyers.') };
  if (status === 'FAILED' || !report) return { tone: 'bad', text: t('The rehearsal has failed.') };
  if (report.oversold) return { tone: 'bad', text: t('More units were sold than the sale has.') };
  if (report.sold_out_ms === null)
    return {
      tone: 'warn',
      text: report.buyers_finished < buyers ? t('Not sold out when the time was over.') : t('Not sold out.'),
    };
  const s = number(report.sold_out_ms / 1_000, { maximumSignificantDigits: 3 });
  if (report.sold < report.units)
    return { tone: 'warn', text: t('The stock ran out after {s} s, before all units of the sale were sold.', { s }) };
  return { tone: 'good', text: t('Sold out in {s} s. Nothing was oversold.', { s }) };
}

/** @param {Rehearsal} rehearsal @returns {string[]} */
function remarks({ assumptions, yielded }) {
  const texts = {
    STARTED: t('With the prices and promotions at the start of the sale.'),
    RESUMED: t('The real sale is still paused.'),
    PUBLISHED: t('The real product is not for sale yet.'),
    OPEN: t('Rehearsed as if the shop were open; it is still closed.'),
    RESTOCKED: t('The real shop has less stock.'),
  };
  return assumptions.map(one => texts[one]).concat(yielded ? t('Real buyers had priority, so the times may be too long.') : []);
}

/** @param {import('../../../browser/types').RehearsalFailure} failure @returns {string} */
function failureName({ code, detail }) {
  /** @type {Record<string, string>} */
  const names = {
    SOLD_OUT: t('Came too late'),
    INVENTORY_SHORTAGE: t('Found no stock'),
    SALE_NOT_APPLIED: t('Were not offered the sale price'),
  };
  return names[code] ?? t('Failed: {detail}', { detail });
}

/** @param {Report} report @param {number} buyers @returns {unknown[]} */
function figures(report, buyers) {
  const [all] = report.latency;
  const ms = (/** @type {number} */ us) => `${number(Math.ceil(us / 1_000))} ms`;
  return [
    [t('Sold'), `${number(report.sold)} / ${number(report.units)}`],
    [t('Virtual buyers'), `${number(report.buyers_finished)} / ${number(buyers)}`],
    ...report.failures.map(failure => [failureName(failure), number(failure.buyers)]),
    all && [t('Half of the responses within'), ms(all.p50_us)],
    all && [t('99% of responses within'), ms(all.p99_us)],
    [t('Total of the orders'), money(report.revenue)],
    ...report.discounts.map(({ code, amount }) => [t('Discount by {code}', { code }), money(amount)]),
    report.busiest_actor && [t('Busiest actor'), html`<span class="mono small">${report.busiest_actor.name}</span>`],
  ];
}

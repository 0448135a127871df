// An agent's money: the balance with its entries, the statement of a month, and corrections.

import { get, send, useResource } from '../../lib/api.js';
import { download } from '../../../browser/lib/browser.js';
import { money, monthOptions, time, today } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Button } from '../../components/actions.js';
import { Money, OrderNo } from '../../../browser/components/basic.js';
import { negative } from '../../components/bill.js';
import { FormDialog } from '../../components/dialog-form.js';
import { useWrite } from '../../components/edit.js';
import { Amount, Segments, Select, Text } from '../../../browser/components/fields.js';
import { ActionDialog } from '../../components/overlay.js';
import { Card, Figure, Pairs, UnloadedCard } from '../../components/page.js';
import { Banner, Empty, Fault, Loading } from '../../components/state.js';
import { toast } from '../../../browser/components/toast.js';
import { balanceCauses } from './money-words.js';

/** @typedef {import('../../../browser/types').AgentBalance} Balance */
/** @typedef {{ balance: Balance, onClose: () => void }} DialogProps */

const PAGE_ENTRIES = 10;

/** @param {{ agentId: string }} props */
export function AgentMoney({ agentId }) {
  const [currency, setCurrency] = useState(/** @type {string | undefined} */ (undefined));
  const [dialog, show] = useState('');
  const { data, error } = useResource(`/agents/${agentId}/balance`, { currency });
  const shopCurrency = useResource(`/agents/${agentId}/balance`).data?.currency;
  if (!data) return html`<${UnloadedCard} error=${error} />`;

  /** @type {Balance} */
  const balance = data;
  const currencies = [...new Set([shopCurrency ?? balance.currency, ...balance.currencies])];
  const commissions = (/** @type {string} */ status) => href('/commissions', { agent_id: agentId, status });
  const withdrawals = href('/withdrawals', { agent_id: agentId });
  return html`
    <div class="stack">
      ${currencies.length > 1 && html`
        <div>
          <${Segments}
            label=${t('Currency')}
            value=${balance.currency}
            onInput=${setCurrency}
            options=${currencies.map(one => [one, one])}
          />
        </div>
      `}
      ${balance.owed.amount > 0 && html`
        <${Banner}
          tone="warn"
          text=${t('The agent owes {amount} after refunds. New commissions pay this first.', { amount: money(balance.owed) })}
        />
      `}
      <div class="figures">
        <${Figure} name=${t('Order open')} value=${money(balance.pending)} href=${commissions('PENDING')} />
        <${Figure} name=${t('Awaiting release')} value=${money(balance.frozen)} href=${commissions('FROZEN')} />
        <${Figure} name=${t('Can be withdrawn')} value=${money(balance.available)} />
        <${Figure} name=${t('Withdrawals in progress')} value=${money(balance.withdrawing)} href=${withdrawals} />
      </div>
      <${Card}
        flush
        title=${t('Balance')}
        end=${
          html`<span class="btn-row">
            <${Button} size="s" icon="file-text" onClick=${() => show('statement')}>
              ${t('Monthly statement')}
            <//>
            ${may('agents:write') && html`
              <${Button} size="s" icon="pencil" onClick=${() => show('adjust')}>
                ${t('Correct')}
              <//>
            `}
          </span>`
        }>
        <${Entries} key=${balance.currency} of=${balance} />
      <//>
      ${dialog === 'statement' && html`<${Statement} balance=${balance} onClose=${() => show('')} />`}
      ${dialog === 'adjust' && html`<${Adjustment} balance=${balance} onClose=${() => show('')} />`}
    </div>
  `;
}

/** The pages are not part of the URL, which other lists on the agent's page may use. @param {{ of: Balance }} props */
function Entries({ of: { agent_id, currency } }) {
  const [cursors, setCursors] = useState(/** @type {string[]} */ ([]));
  const { data, error, loading } = useResource(`/agents/${agent_id}/balance/entries`, {
    currency,
    limit: PAGE_ENTRIES,
    cursor: cursors.at(-1),
  });
  if (error) return html`<${Fault} error=${error} />`;
  if (!data) return html`<${Loading} rows=${3} />`;
  if (!data.data.length)
    return html`
      <${Empty} icon="wallet" title=${t('No money has moved yet')}>
        ${t('Released commissions, withdrawals and corrections appear here.')}
      <//>
    `;
  return html`
    ${data.data.map(entryRow)}
    ${(data.has_more || cursors.length > 0) && html`
      <div class="card-foot">
        <span class="btn-row push">
          <button
            type="button"
            class="btn"
            data-size="s"
            disabled=${!cursors.length}
            onClick=${() => setCursors(cursors.slice(0, -1))}>
            ${t('Previous')}
          </button>
          <button
            type="button"
            class="btn"
            data-size="s"
            disabled=${loading || !data.has_more}
            onClick=${() => setCursors([...cursors, data.next_cursor])}>
            ${t('Next')}
          </button>
        </span>
      </div>
    `}
  `;
}

/** @param {import('../../../browser/types').BalanceEntry} entry */
function entryRow({ id, cause, amount, change, balance, booked_at, commission_id, withdrawal_id, order_no, reason }) {
  const path = (commission_id && `/commissions/${commission_id}`) ?? (withdrawal_id && `/withdrawals/${withdrawal_id}`);
  const source = order_no ? html`<${OrderNo} of=${order_no} short />` : reason;
  return html`
    <div key=${id} class="card-part line" data-gap="l">
      <span class="two-lines">
        <b class="strong">${path ? html`<a href=${href(path)}>${balanceCauses()[cause]}</a>` : balanceCauses()[cause]}</b>
        <small class="faint pre">
          ${time(booked_at)}
          ${source && [' · ', source]}
        </small>
      </span>
      <span class="end two-lines entry-end">
        ${change.amount ? html`
          <b class="strong">
            <${Money} of=${change} sign />
          </b>
        ` : html`
          <span class="dim">
            <${Money} of=${amount} />
          </span>
        `}
        <small class="faint nowrap">
          ${t('Balance')} ${money(balance)}
        </small>
      </span>
    </div>
  `;
}

/** @param {DialogProps} props */
function Statement({ balance: { agent_id, currency }, onClose }) {
  const [month, setMonth] = useState(today().slice(0, 7));
  const path = `/agents/${agent_id}/statement`;
  const { data, error } = useResource(path, { month, currency, limit: 1 });
  const { busy, problem, run } = useWrite(() => {});
  const save = async () =>
    download((await get(path, { month, currency, format: 'xlsx' })).body, `statement-${data.agent_name}-${month}.xlsx`);
  const sums = data && [
    [t('Opening balance'), money(data.opening)],
    [t('Commissions released'), money(data.released)],
    [t('Commissions taken back'), money(negative(data.reversed))],
    [t('Withdrawals paid'), money(negative(data.withdrawn))],
    [t('Corrections'), money(data.adjusted)],
    [t('Closing balance'), html`<b class="strong">${money(data.closing)}</b>`],
  ];
  return html`
    <${ActionDialog}
      title=${t('Monthly statement')}
      note=${t('The file lists every entry of the month.')}
      verb=${t('Download')}
      cancel=${t('Close')}
      ready=${!!data}
      problem=${problem ?? error}
      onRun=${() => run(save)}
      ...${{ busy, onClose }}>
      <${Select} label=${t('Month of the statement')} value=${month} onInput=${setMonth} options=${monthOptions(today().slice(0, 7))} />
      ${sums ? html`<${Pairs} end of=${sums} />` : !error && html`<${Loading} rows=${6} />`}
    <//>
  `;
}

/** @param {DialogProps} props */
function Adjustment({ balance: { agent_id, currency, available }, onClose }) {
  /** @param {{ way: string, amount: import('../../../browser/types').Money, reason: string }} values */
  const write = async ({ way, amount, reason }) => {
    const { status } = await send('POST', `/agents/${agent_id}/adjust`, {
      amount: way === 'add' ? amount : negative(amount),
      reason,
    });
    toast(status === 'REQUESTED' ? t('The credit waits for the approval of a second person') : t('Agent’s balance corrected'));
  };
  return html`
    <${FormDialog}
      title=${t('Correct the balance')}
      note=${t('The agent can withdraw {amount} now.', { amount: money(available) })}
      initial=${{ way: 'add', amount: { currency } }}
      required=${['reason']}
      verbOf=${(/** @type {any} */ { way, amount }) =>
        amount.amount
          ? way === 'add'
            ? t('Add {amount}', { amount: money(amount) })
            : t('Deduct {amount}', { amount: money(amount) })
          : undefined
      }
      done=""
      ...${{ write, onClose }}>
      ${(/** @type {import('../../components/form.js').Binder} */ field) => html`
        <div>
          <${Segments}
            ...${field('way', t('Type'))}
            options=${[
              ['add', t('Add money')],
              ['deduct', t('Deduct money')],
            ]}
          />
        </div>
        <${Amount} autofocus ...${field('amount', t('Amount'))} />
        <${Text} ...${field('reason', t('Reason'))} help=${t('The agent sees this text.')} />
      `}
    <//>
  `;
}

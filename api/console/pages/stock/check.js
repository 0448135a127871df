// One stock check: its differences, and their repair by two people.

import { useRefreshEvery, useResource } from '../../lib/api.js';
import { number, time } from '../../../browser/lib/format.js';
import { colon, t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { checkStatuses, figureNames } from '../../lib/stock-control.js';
import { html } from '../../../browser/lib/ui.js';
import { ActionButtons } from '../../components/actions.js';
import { AgentLink } from '../../components/agents.js';
import { useNeedsOther } from '../../components/approval.js';
import { statusBadge } from '../../../browser/components/basic.js';
import { logEntry } from '../../components/log-entry.js';
import { Text } from '../../../browser/components/fields.js';
import { useLocations } from '../../components/locations.js';
import { Card, Page, Pairs, UnloadedCard, UnloadedPage } from '../../components/page.js';
import { Principal } from '../../components/payments.js';
import { Banner } from '../../components/state.js';

/** @typedef {import('../../../browser/types').StockCheck} StockCheck */

/** Interval at which a running check is read, in ms. */
const POLL_MS = 1_000;

/** @param {{ id: string }} props */
export default function CheckPage({ id }) {
  const needsOther = useNeedsOther();
  const [path, back] = [`/stock/checks/${id}`, ['/stock/checks', t('Stock checks')]];
  const { data: check, error } = useResource(path);
  useRefreshEvery(check?.status === 'RUNNING' && POLL_MS);
  if (!check) return html`<${UnloadedPage} back=${back} error=${error} />`;
  return html`
    <${Page}
      width="narrow"
      back=${back}
      call=${{ path }}
      title=${t('Stock check')}
      badge=${statusBadge(checkStatuses(), check.status)}
      actions=${html`<${ActionButtons} of=${actions(check, needsOther(check.repair?.requested_by))} path=${path} needs="stock:write" />`}>
      <${Verdict} of=${check} />
      <div class="beside">
        <div class="stack">
          ${check.diff_count > 0 && html`<${Differences} of=${check} />`}
          ${check.as_of_index ? html`<${Checked} of=${check.checked} />` : check.status === 'RUNNING' && html`<${UnloadedCard} />`}
        </div>
        <${Facts} of=${check} />
      </div>
    <//>
  `;
}

/** @param {StockCheck} check @param {boolean} needsOther @returns {import('../../components/actions.js').Action[]} */
const actions = ({ status, diffs }, needsOther) => [
  {
    path: 'repair',
    when: status === 'DIFFERENCES' && diffs.some(one => one.repairable),
    main: true,
    icon: 'pencil',
    label: t('Request repair'),
    note: t('Nothing changes until a second person approves the repair.'),
    done: t('Repair requested'),
    required: ['note'],
    form: field => html`<${Text} autofocus ...${field('note', t('Reason'))} />`,
  },
  {
    path: 'repair/approve',
    when: status === 'REPAIR_REQUESTED' && !needsOther,
    main: true,
    icon: 'check',
    label: t('Approve repair'),
    note: t('Reserved and incoming units are corrected. The units on hand don’t change.'),
    done: t('Records repaired'),
  },
];

/** @param {{ of: StockCheck }} props */
function Verdict({ of: { status, diff_count: n, diffs, repair } }) {
  const isComplete = diffs.filter(one => one.repairable).length === n;
  const [tone, text] = {
    RUNNING: [undefined, t('Checking the stock …')],
    MATCHED: ['good', t('No differences. The stock matches all movements, orders, reservations and transfers.')],
    DIFFERENCES: ['bad', t('{n} difference needs your attention.|{n} differences need your attention.', { n })],
    FAILED: ['bad', t('Some data could not be read. Ask your operator to look at the server’s log.')],
    REPAIR_REQUESTED: ['warn', t('Nothing changes until a second person approves the repair.')],
    REPAIRED: isComplete
      ? ['good', t('All differences were repaired.')]
      : ['warn', t('Some differences remain. Start a new check.')],
  }[status];
  return html`<${Banner} tone=${tone} text=${text} detail=${repair?.note} />`;
}

/** @param {{ of: StockCheck }} props */
function Differences({ of: { diffs, diff_count } }) {
  const locations = useLocations();
  const sources = { MOVEMENTS: t('from movements'), HOLDERS: t('from documents') };
  return html`
    <${Card} title=${t('Differences')} foot=${diff_count > diffs.length && t('The first {n} are shown.', { n: diffs.length })} flush>
      <table class="table">
        <thead>
          <tr>
            <th>${t('SKU')}</th>
            <th class="end">${t('In the shop')}</th>
            <th class="end">${t('Should be')}</th>
          </tr>
        </thead>
        <tbody>
          ${diffs.map(one => html`
            <tr>
              <td>
                <span class="two-lines">
                  <a href=${href(`/stock/${one.sku_id}`)}>${one.sku_code || one.sku_id}</a>
                  <span class="sub">
                    ${one.agent_id ? html`
                      ${t('Agent')}
                      ${colon()}
                      <${AgentLink} id=${one.agent_id} />
                    ` : (
                      locations.find(({ id }) => id === one.location_id)?.name
                    )}
                  </span>
                  ${!one.repairable && html`<span class="small bad">${t('Needs your operator')}</span>`}
                </span>
              </td>
              ${figureCell(one.live, figureNames()[one.figure])}
              ${figureCell(
                one.expected,
                one.agent_id && one.source === 'HOLDERS' ? t('from open deliveries') : sources[one.source],
              )}
            </tr>
          `)}
        </tbody>
      </table>
    <//>
  `;
}

/** @param {number} units @param {string} meaning */
const figureCell = (units, meaning) => html`
  <td class="end">
    <span class="two-lines">
      <b class="strong">${number(units)}</b>
      <span class="sub">${meaning}</span>
    </span>
  </td>
`;

/** @param {{ of: StockCheck['checked'] }} props */
const Checked = ({ of }) => html`
  <${Card} title=${t('What was compared')}>
    <${Pairs}
      end
      of=${[
        [t('Variants'), number(of.skus)],
        of.skus_without_history > 0 && [t('Variants without full history'), number(of.skus_without_history)],
        [t('Stock movements'), number(of.movements)],
        [t('Orders'), number(of.orders)],
        [t('Reservations'), number(of.reservations)],
        [t('Transfers'), number(of.transfers)],
        of.agent_stocks && [t('Variants in agents’ stock'), number(of.agent_stocks)],
        of.agent_movements && [t('Agents’ stock movements'), number(of.agent_movements)],
        of.agent_deliveries && [t('Agents’ open deliveries'), number(of.agent_deliveries)],
      ]}
    />
  <//>
`;

/** @param {{ of: StockCheck }} props */
function Facts({ of: { created_at, started_by, repair, as_of_index } }) {
  /** @param {string} label @param {string | null} [id] */
  const person = (label, id) => id && [label, html`<${Principal} id=${id} />`];
  return html`
    <${Card} title=${t('Record')}>
      <${Pairs}
        end
        of=${[
          [t('When'), time(created_at)],
          person(t('Started by'), started_by),
          person(t('Repair requested by'), repair?.requested_by),
          person(t('Approved by'), repair?.approved_by),
          as_of_index && logEntry(as_of_index),
        ]}
      />
    <//>
  `;
}

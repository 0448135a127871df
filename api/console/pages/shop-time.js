// The shop's time beside that of its clocks. It is shown only while something is wrong with it.

import { send, useResource } from '../lib/api.js';
import { time } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { href } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { html, useState } from '../../browser/lib/ui.js';
import { Button } from '../components/actions.js';
import { useWrite } from '../components/edit.js';
import { Confirm } from '../components/overlay.js';
import { Card, Pairs } from '../components/page.js';
import { Banner } from '../components/state.js';

/** @typedef {import('../../browser/types').ShopTime} ShopTime */
/** @typedef {import('../../browser/types').TimeReturnPlan} TimeReturnPlan */

/** Minimum time for which the lists of a return are shown. */
const LISTED_MS = 30 * 86_400_000;

/** @param {string} at */
const moment = at => time(at, { dateStyle: 'medium', timeStyle: 'short' });

/** @param {ShopTime} shopTime */
function explanation({ state, in_doubt }) {
  if (in_doubt) return t('The shop sells, but deadlines, payouts and invoices wait until its time is certain.');
  return state === 'CLOCK_WRONG'
    ? t('The server’s clock is wrong. The shop keeps the right time.')
    : t('The shop is ahead of the right time, and runs slower until it is right.');
}

/** @param {{ shopTime: ShopTime, onClose: () => void }} props */
function ConfirmClock({ shopTime, onClose }) {
  const { busy, problem, run } = useWrite(() => {});
  const confirm = () => run(() => send('POST', '/cluster/time/confirm').then(onClose), t('The time is confirmed'));
  return html`
    <${Confirm} title=${t('Is the clock right?')} verb=${t('Confirm the time')} ...${{ busy, problem, onClose }} onConfirm=${confirm}>
      <p>
        ${t('Confirm only if it is {time} now. Orders that are overdue by then expire, and this cannot be undone.', {
          time: moment(shopTime.clock_at),
        })}
      </p>
    <//>
  `;
}

/** @param {TimeReturnPlan | undefined} plan */
function postdatedLists(plan) {
  if (!plan) return [];
  const lists = [
    { label: t('Unpaid orders that will expire late'), path: '/orders', ...plan.unpaid_orders },
    { label: t('Orders that have expired too early'), path: '/orders', ...plan.cancelled_orders },
    { label: t('Invoices with a wrong date'), path: '/invoices', ...plan.invoices },
  ];
  return lists.filter(list => list.count > 0).map(list => ({ ...list, hasMore: list.count > list.numbers.length || !plan.is_complete }));
}

/** @param {{ lists: ReturnType<typeof postdatedLists> }} props */
const PostdatedLists = ({ lists }) =>
  lists.map(({ label, path, numbers, hasMore }) => html`
    <div key=${label}>
      <b>${label}</b>
      <p class="line" data-wrap>
        ${numbers.map(number => html`<a key=${number} href=${href(path, { q: number })}>${number}</a>`)}
        ${hasMore && '…'}
      </p>
    </div>
  `);

/** @param {ShopTime} shopTime */
const hasRecentReturn = ({ returns, shop_at }) =>
  returns?.some(one => one.from > shop_at || Date.parse(shop_at) - Date.parse(one.to) < LISTED_MS);

function AfterReturn() {
  const lists = postdatedLists(useResource('/cluster/time/postdated').data);
  if (!lists.length) return null;
  return html`
    <${Card} title=${t('Time')}>
      <div class="stack">
        <p>${t('The shop was set back to the right time. Somebody should look at each of these.')}</p>
        <${PostdatedLists} lists=${lists} />
      </div>
    <//>
  `;
}

/** @param {{ shopTime: ShopTime, onClose: () => void }} props */
function ReturnTime({ shopTime, onClose }) {
  const preview = useResource('/cluster/time/return');
  const plan = /** @type {TimeReturnPlan | undefined} */ (preview.data);
  const { busy, problem: refusal, run } = useWrite(() => {});
  const problem = refusal ?? preview.error;
  const setBack = () =>
    run(() => send('POST', '/cluster/time/return', { to: plan?.to }).then(onClose), t('The shop has the right time again'));
  return html`
    <${Confirm}
      title=${t('Is the clock right?')}
      verb=${t('Set the shop back')}
      ready=${Boolean(plan)}
      ...${{ busy, problem, onClose }}
      onConfirm=${setBack}>
      <div class="stack">
        <p>
          ${t('Set the shop back only if it is {time} now. No order is lost, and everybody signs in again.', {
            time: moment(plan?.to ?? shopTime.clock_at),
          })}
        </p>
        <${PostdatedLists} lists=${postdatedLists(plan)} />
      </div>
    <//>
  `;
}

export const useShopTime = () => /** @type {ShopTime | undefined} */ (useResource('/cluster/time').data);

/** @param {{ shopTime?: ShopTime }} props */
export function TimeCard({ shopTime }) {
  const [isConfirming, setConfirming] = useState(false);
  if (!shopTime) return null;
  if (shopTime.state === 'AGREED') return hasRecentReturn(shopTime) && html`<${AfterReturn} />`;

  const isAhead = shopTime.state === 'SHOP_AHEAD' || shopTime.state === 'CLOCK_BEHIND';
  const needsAnswer = shopTime.in_doubt || isAhead;
  const Question = isAhead ? ReturnTime : ConfirmClock;
  return html`
    <${Card} title=${t('Time')}>
      <div class="stack">
        <${Banner} tone="warn" text=${explanation(shopTime)} />
        <${Pairs}
          of=${[
            [t('The shop’s time'), moment(shopTime.shop_at)],
            [t('The server’s clock'), moment(shopTime.clock_at)],
            shopTime.doubt_ends_at && [t('The shop follows the clock from'), moment(shopTime.doubt_ends_at)],
          ]}
        />
        ${shopTime.in_doubt && html`<p>${t('If the clock is wrong, set it on the server. The shop then continues by itself.')}</p>`}
        ${needsAnswer && !may('cluster:write') && html`
          <p>
            ${t('If it is right, run this on the server:')} <code>sudo agora cluster time ${isAhead ? 'return' : 'confirm'}</code>
          </p>
        `}
        ${needsAnswer && may('cluster:write') && html`
          <div class="btn-row">
            <${Button} icon="check" onClick=${() => setConfirming(true)}>
              ${t('The clock is right')}
            <//>
          </div>
        `}
      </div>
      ${isConfirming && html`<${Question} shopTime=${shopTime} onClose=${() => setConfirming(false)} />`}
    <//>
  `;
}

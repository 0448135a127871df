// The protections that the shop has neither taken nor declined: all until it is set up, then those of later releases.

import { refresh, send, useResource } from '../../lib/api.js';
import { isLocal } from '../../lib/foreign.js';
import { t } from '../../../browser/lib/i18n.js';
import { isInUse } from '../../lib/places.js';
import { go, route } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Check } from '../../../browser/components/fields.js';
import { Card } from '../../components/page.js';
import { Reason } from '../../components/state.js';
import { toast } from '../../../browser/components/toast.js';

/** On a phone, the open list would fill the screen. */
const IS_WIDE = matchMedia('(min-width: 52rem)').matches;

const OF_AGENTS = ['release_after_returns', 'debts_set_off', 'new_payees_confirmed', 'unpaid_restocks_max_bps'];

/** @returns {Record<import('../../../browser/types').Protection['name'], string>} */
const labels = () => ({
  unpaid_share_max_bps: t('Unpaid orders can’t hold all stock'),
  unpaid_allowance_units: t('Up to 20 units can be bought without online payment'),
  unpaid_orders_per_network_max: t('Limit on guests’ unpaid orders'),
  abandoned_holds_max: t('No repeated holds without paying'),
  line_quantity_max: t('Limit on units per order'),
  bank_transfer_max_minor: t('Largest order by transfer'),
  bank_transfer_overtime: t('Seven days to pay by transfer'),
  early_cash_needs_amount: t('Cash before the last parcel needs its amount'),
  cash_on_delivery_listed_only: t('Cash on delivery limited by currency'),
  coupons_per_order_max: t('One coupon per order'),
  free_skus_blocked: t('Items priced at 0 are only gifts'),
  paused_shipping_blocked: t('No orders while all shipping is paused'),
  unproven_profiles_removed: t('Password resets remove unconfirmed details'),
  reviewers_limited: t('Reviews only after payment or delivery, one for each mailbox'),
  full_discounts: t('Coupons can cover the whole order'),
  release_claimed_coupons: t('Unpaid orders use up no codes'),
  requests_need_confirmation: t('Back-in-stock requests need a confirmation'),
  opening_stock_needs_permission: t('Only warehouse staff add stock'),
  wechat_payouts_limited: t('WeChat’s usual limit of ¥200 a payout'),
  card_sales_limited: t('Programs can’t confirm unlimited gift cards'),
  test_money_blocked: t('No test money in wallets'),
  auto_approve_shipped: t('People review refunds without a return'),
  return_window: t('14 days for returns'),
  four_eyes: t('Staff can’t approve their own requests'),
  refunds_daily_limit_minor: t('Refunds without approval, per day'),
  waived_daily_limit_minor: t('Daily limit on discounts in manual orders'),
  approval_above_minor: t('Large refunds and discounts, and all in other currencies, need approval'),
  release_after_returns: t('Commissions wait for the return period'),
  debts_set_off: t('Agents’ debts are set off'),
  new_payees_confirmed: t('Agents confirm new accounts'),
  unpaid_restocks_max_bps: t('Limit on agents’ unpaid restocks'),
  support_daily_limit_minor: t('Daily limit for support'),
  private_photos: t('Buyers’ photos are private'),
  shortfalls_held: t('Orders wait if a benefit is no longer earned'),
  sms_abuse_limited: t('Limit the SMS that strangers can cause'),
});

/** The protections that need a step of the merchant. @returns {Record<string, string>} */
const cautions = () => ({
  card_sales_limited: t(
    'If a program confirms your transfers, first set “Wallet credits without approval, per day”. Otherwise it can confirm no order with gift cards.',
  ),
  shortfalls_held: t('If a warehouse ships for you, check that its program notices orders on hold.'),
  wechat_payouts_limited: t('¥200 a transfer and ¥2,000 per agent and day, unless you have entered others.'),
  debts_set_off: t(
    'Against refunds of their own orders, and against withdrawals to their wallets. Say so in your terms for agents.',
  ),
});

/** @param {{ isEmpty: boolean }} props An empty shop is set up on its first screen. */
export function Protections({ isEmpty }) {
  /** @type {import('../../../browser/types').Setup | undefined} */
  const setup = useResource(may('settings:write') && '/setup').data;
  const [dialog, setDialog] = useState(/** @type {any} */ (null));
  const off = setup?.protections.filter(one => !one.is_on && isLocal(one.name)) ?? [];
  const offered = off.filter(one => one.is_offered).map(one => one.name);
  if (setup?.set_up_at) return offered.length > 0 && html`<${NewDefaults} offered=${offered} />`;
  if (!setup || !(offered.length || route.value.query.checklist)) return null;
  const open = async () => {
    const { SetupDialog } = await import('./setup.js');
    setDialog(html`<${SetupDialog} of=${setup} onClose=${() => setDialog(null)} />`);
  };
  const names = labels();
  const listed = off.filter(({ name }) => isInUse('AGENTS') || !OF_AGENTS.includes(name));
  return html`
    <${Card} title=${t('{n} protection is off|{n} protections are off', { n: listed.length })}>
      <div class="stack protections">
        <p>${t('Set up your shop before you sell: choose its country and currency, and turn the protections on.')}</p>
        <details class="small dim" open=${IS_WIDE}>
          <summary>${t('What will be turned on')}</summary>
          <ul>
            ${listed.map(({ name }) => html`
              <li key=${name}>${names[name]}</li>
            `)}
          </ul>
        </details>
        <div class="btn-row">
          <button type="button" class="btn" data-kind="main" onClick=${isEmpty ? () => go('/welcome') : open}>
            ${t('Set up shop')}
          </button>
        </div>
      </div>
    <//>
    ${dialog}
  `;
}

/** @param {{ offered: import('../../../browser/types').Protection['name'][] }} props */
function NewDefaults({ offered }) {
  const [declined, setDeclined] = useState(/** @type {Record<string, boolean>} */ ({}));
  const [problem, setProblem] = useState(null);
  const chosen = offered.filter(name => !declined[name]);

  /** @param {string[]} take */
  const review = take =>
    send('POST', '/setup/defaults', { take }).then(() => {
      toast(take.length ? t('The safer defaults are on') : t('Your settings stay as they are'));
      refresh();
    }, setProblem);

  return html`
    <${Card} title=${t('{n} safer default is available|{n} safer defaults are available', { n: offered.length })}>
      <div class="stack protections">
        <p>${t('New shops begin with these. Nothing else changes, and you can change each of them in the settings.')}</p>
        <div class="stack" data-gap="s">
          ${offered.map(name => html`
            <${Check}
              key=${name}
              label=${labels()[name]}
              help=${cautions()[name]}
              value=${!declined[name]}
              onInput=${(/** @type {boolean} */ isOn) => setDeclined({ ...declined, [name]: !isOn })}
            />
          `)}
        </div>
        <${Reason} of=${problem} />
        <div class="btn-row">
          <button type="button" class="btn" data-kind="main" disabled=${!chosen.length} onClick=${() => review(chosen)}>
            ${t('Use these defaults')}
          </button>
          <button type="button" class="btn" onClick=${() => review([])}>
            ${t('Keep my settings')}
          </button>
        </div>
      </div>
    <//>
  `;
}

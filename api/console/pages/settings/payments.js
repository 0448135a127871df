// How buyers pay: methods, accounts at providers and the time to pay; and when refunds and credits need approval.

import { get, send, useList } from '../../lib/api.js';
import { isLocal, showsChina } from '../../lib/foreign.js';
import { t } from '../../../browser/lib/i18n.js';
import { PROVIDERS } from '../../lib/payments.js';
import { isInUse } from '../../lib/places.js';
import { may } from '../../lib/session.js';
import { html } from '../../../browser/lib/ui.js';
import { paymentMethods, useSetting } from '../../components/choices.js';
import { useWrite } from '../../components/edit.js';
import { Choices } from '../../components/inputs.js';
import { Card, UnloadedCard } from '../../components/page.js';
import { Banner, Reason } from '../../components/state.js';
import { CashCurrencies } from './buyer-limits.js';
import { FieldCard, SettingsPage, useSettings } from './frame.js';
import { ProviderCard } from './provider-card.js';
import { ProviderOptions } from './provider-options.js';

const PATH = '/payment-providers';

export default function PaymentSettings() {
  const { data, error } = useList(may('payments:read') && PATH);
  const family = {
    path: PATH,
    urlHelp: t('The provider reports payments to this address.'),
    statusHelp: t('A disabled account takes no new payments, but still refunds.'),
  };
  const { data: settings, editor } = useSettings('/config/checkout', '/config/refunds', '/settings');
  const { input, view } = editor;
  return html`
    <${SettingsPage} path=${PATH}>
      <div class="beside">
        <div class="stack">
          ${settings && html`<${Methods} ...${editor} />`}
          ${data
            ? PROVIDERS.filter(provider => isLocal(provider, data.data)).map(provider => html`
                <${ProviderCard} key=${provider} service=${{ provider, ...family, ...paymentMethods()[provider] }} all=${data.data}>
                  ${data.data.map(
                    (/** @type {import('../../../browser/types').ProviderAccount} */ one) =>
                      one.provider === provider &&
                      one.status === 'ACTIVE' &&
                      ['wechat', 'alipay'].includes(provider) && html`
                        <${ProviderOptions} key=${one.id} of=${one} name=${paymentMethods()[provider].name} />
                      `,
                  )}
                  <${CheckoutOffer} provider=${provider} />
                <//>
              `)
            : may('payments:read') && html`<${UnloadedCard} error=${error} />`}
        </div>
        ${settings && html`
          <div class="stack">
            <${Card} title=${t('Time to pay')}>
              <fieldset class="stack bare" disabled=${!may('settings:write')}>
                ${input('normal_order_overtime', t('Unpaid orders expire after'), {
                  help: t('Their stock can then be sold again. Applies to new orders.'),
                })}
                ${input('bank_transfer_overtime', t('Time to pay by transfer'))}
                ${input('flash_order_overtime', t('Time to pay in a flash sale'))}
              </fieldset>
            <//>
            <${Card} title=${t('Approval')}>
              <fieldset class="stack bare" disabled=${!may('settings:write')}>
                ${input('approval_above_minor', t('Require approval above'), {
                  help: t(
                    'If the refunds of an order add up to more, a second person has to approve them. An owner who works alone approves them.',
                  ),
                })}
                ${input('refunds_daily_limit_minor', t('Refunds without approval, per day'), {
                  help: t('For each member of staff. Owners have no limit.'),
                })}
                ${input('wallet_approval_above_minor', t('Wallet credits without approval, per day'), {
                  help: t('For each person and each key. Further credits wait for approval.'),
                })}
                ${input('waived_daily_limit_minor', t('Daily limit on discounts in manual orders'), {
                  help: t('For each person and each key. Owners have no limit.'),
                })}
                ${input('four_eyes', t('Staff can’t approve their own requests'), {
                  box: true,
                  help: t('Only owners can. Without a daily amount, all wallet credits by other staff need approval.'),
                })}
                ${isInUse('GIFT_CARDS') &&
                  input('card_sales_limited', t('Programs can’t confirm unlimited gift cards'), {
                    box: true,
                    help: t(
                      'If a program confirms cash or a transfer, the order’s gift cards count as its wallet credits of the day.',
                    ),
                  })}
                ${input('test_money_blocked', t('Keep test money out of wallets'), {
                  box: true,
                  help: t('A payment with test keys then cannot be refunded to a wallet, where it would buy real goods.'),
                })}
                ${showsChina() &&
                  isInUse('AGENTS') &&
                  input('wechat_payouts_limited', t('WeChat’s usual limit of ¥200 a payout'), {
                    box: true,
                    help: t('¥200 a transfer and ¥2,000 per agent and day, unless you have entered others.'),
                  })}
              </fieldset>
            <//>
          </div>
        `}
      </div>
      ${view}
    <//>
  `;
}

/** @param {import('./frame.js').Editor} editor */
const Methods = ({ values, field, input, set }) => html`
  <fieldset class="stack bare" disabled=${!may('settings:write')}>
    <${Card} title=${t('Payment methods')} end=${html`<a href="#/settings/apps">${t('Add your own')}</a>`}>
      <${Choices}
        unseen
        ...${field('payment_methods', t('Payment methods'))}
        help=${t('Buyers see an online method only when you have connected its account.')}
        options=${Object.entries(paymentMethods())
          .filter(([method]) => method !== 'gift_card')
          .filter(([method]) => isLocal(method) || values.payment_methods.includes(method))
          .map(([method, { name, help }]) => [method, name, help])}
      />
    <//>
    ${values.payment_methods.includes('cash_on_delivery') && html`
      <${FieldCard} title=${t('Cash on delivery')}>
        ${input('cash_on_delivery_max_minor', t('Largest order'), {
          help: t('Flash sales and presales can’t be paid on delivery.'),
        })}
        <${CashCurrencies} ...${{ values, field, input, set }} />
      <//>
    `}
    ${values.payment_methods.some((/** @type {string} */ one) => /^(bank|manual)_/.test(one)) && html`
      <${Card} title=${t('Bank transfer')}>
        <div class="grid-2" data-wide>
          ${input('bank_details', t('Bank details'), { lines: 4, help: t('Shown to buyers after they order.') })}
          ${input('bank_transfer_max_minor', t('Largest order by transfer'), { placeholder: t('No limit') })}
        </div>
      <//>
    `}
  </fieldset>
`;

/** @param {string} provider */
export async function offerAtCheckout(provider) {
  const { payment_methods, version } = (await get('/config/checkout')).body;
  await send('PATCH', '/config/checkout', { payment_methods: [...new Set([provider, ...payment_methods])] }, { version });
}

/** @param {{ provider: string }} props */
function CheckoutOffer({ provider }) {
  const offering = useWrite(() => {});
  const isHidden = useSetting('/config/checkout')?.payment_methods.includes(provider) === false;
  return html`
    ${isHidden && html`
      <${Banner} tone="warn" text=${t('Buyers can’t choose this method yet.')}>
        ${may('settings:write') && html`
          <button type="button" onClick=${() => offering.run(() => offerAtCheckout(provider), t('Saved'))}>
            ${t('Offer at checkout')}
          </button>
        `}
      <//>
    `}
    <${Reason} of=${offering.problem} />
  `;
}

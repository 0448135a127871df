// The products that a merchant has enabled at WeChat Pay or Alipay, and Alipay's monthly payments.

import { send } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { FormDialog } from '../../components/dialog-form.js';
import { Check, Select } from '../../../browser/components/fields.js';
import { Choices, Group, Minor } from '../../components/inputs.js';
import { Pairs } from '../../components/page.js';
import { WechatFields, wechatDraft, wechatOptions } from './wechat-options.js';

/** @typedef {import('../../../browser/types').ProviderAccount} Account */

const MONTHS = [3, 6, 12];

/** @param {string} provider @returns {[scene: string, name: string, help?: string][]} */
const scenesOf = provider =>
  provider === 'wechat'
    ? [
        ['NATIVE', t('QR code'), t('On computers (Native).')],
        ['H5', t('Phone browsers'), t('H5. WeChat Pay does not grant it to sole traders.')],
        [
          'JSAPI',
          t('Inside WeChat'),
          t('JSAPI, also for mini programs. The storefront needs an official account in the settings of sign-in.'),
        ],
        ['APP', t('Your own app')],
      ]
    : [
        ['PAGE', t('Computer browsers')],
        ['H5', t('Phone browsers')],
        ['NATIVE', t('QR code')],
        ['JSAPI', t('Mini program')],
        ['APP', t('Your own app')],
      ];

/** @param {{ of: Account, name: string }} props */
export function ProviderOptions({ of: account, name }) {
  const [isEditing, setEditing] = useState(false);
  const { scenes, huabei = [], app_ids = [], shipping_app_ids = [] } = account.options ?? {};
  const enabled = scenesOf(account.provider).filter(([scene]) => scenes?.some(one => one === scene) ?? true);
  const plans = huabei.map(({ months: n, interest_free }) =>
    interest_free ? t('{n} months interest-free', { n }) : t('{n} months', { n }),
  );
  return html`
    <${Pairs}
      of=${[
        [t('Ways to pay'), enabled.map(([, label]) => label).join(' · ')],
        account.provider === 'alipay' && [t('Huabei instalments'), plans.join(' · ') || t('Not offered')],
        app_ids.length > 0 && [t('Further AppIDs'), app_ids.join(' · ')],
        shipping_app_ids.length > 0 && [t('Report shipments to WeChat'), shipping_app_ids.join(' · ')],
      ]}
    />
    ${may('providers:write') && html`
      <div class="line">
        <button type="button" class="btn" data-size="s" onClick=${() => setEditing(true)}>
          ${t('Change ways to pay')}
        </button>
      </div>
    `}
    ${isEditing && html`
      <${EditOptions} ...${{ account, name }} scenes=${enabled.map(([scene]) => scene)} onClose=${() => setEditing(false)} />
    `}
  `;
}

/** @param {{ account: Account, name: string, scenes: string[], onClose: () => void }} props */
function EditOptions({ account: { id, provider, version, ids, options = {} }, name, scenes, onClose }) {
  const isWechat = provider === 'wechat';
  const draft = { ...options, scenes, ...(isWechat ? wechatDraft(options) : {}) };
  const plans = MONTHS.map(months => {
    const plan = options.huabei?.find(one => one.months === months);
    return { months, fee: plan ? (plan.interest_free ? 'SHOP' : 'BUYER') : '', min_minor: plan?.min_minor || null };
  });
  /** @param {{ version: number, options: any, plans: typeof plans }} values */
  const write = values => {
    const huabei = values.plans
      .filter(plan => plan.fee)
      .map(({ months, fee, min_minor }) => ({ months, interest_free: fee === 'SHOP', min_minor: min_minor ?? 0 }));
    const changed = { ...values.options, huabei, ...(isWechat ? wechatOptions(values.options, ids.app_id) : {}) };
    return send('PATCH', `/payment-providers/${id}`, { options: changed }, { version: values.version });
  };
  return html`
    <${FormDialog} title=${name} initial=${{ version, options: draft, plans }} ...${{ write, onClose }}>
      ${(/** @type {import('../../components/form.js').Binder} */ field, /** @type {any} */ values) => html`
        <div class="stack">
          <${Choices}
            ...${field('options/scenes', t('Ways to pay'))}
            help=${t('Choose what your contract includes. Buyers are offered nothing else.')}
            options=${scenesOf(provider)}
          />
          ${isWechat && html`<${WechatFields} field=${field} draft=${values.options} ownApp=${ids.app_id} />`}
          ${provider === 'alipay' && html`
            <${Check}
              ...${field('options/order_codes', t('QR codes use 订单码支付'))}
              help=${t('Turn this on if your contract has it instead of 当面付.')}
            />
            <${Group}
              label=${t('Huabei instalments')}
              help=${t('You receive the whole amount at once. Your contract with Alipay must include 花呗分期.')}>
              <div class="stack">
                ${MONTHS.map((n, at) => html`
                  <div key=${n} class="grid-2">
                    <${Select}
                      ...${field(`plans/${at}/fee`, t('{n} months', { n }))}
                      options=${[
                        ['', t('Not offered')],
                        ['BUYER', t('The buyer pays the fee')],
                        ['SHOP', t('Interest-free: you pay the fee')],
                      ]}
                    />
                    ${values.plans[at].fee && html`
                      <${Minor} currency="CNY" ...${field(`plans/${at}/min_minor`, t('Smallest payment'))} />
                    `}
                  </div>
                `)}
              </div>
            <//>
          `}
        </div>
      `}
    <//>
  `;
}

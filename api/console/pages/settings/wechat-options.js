// The options that only an account at WeChat Pay has: its apps, reports of shipments, and the scene of payouts.

import { t } from '../../../browser/lib/i18n.js';
import { isInUse } from '../../lib/places.js';
import { html } from '../../../browser/lib/ui.js';
import { Text } from '../../../browser/components/fields.js';
import { Choices, Group, Minor } from '../../components/inputs.js';

/** @typedef {import('../../../browser/types').AccountOptions} Options */

/** The API's default, for commissions. */
const DEFAULT_SCENE = {
  scene_id: '1005',
  report_infos: [
    { info_type: '岗位类型', info_content: '推广员' },
    { info_type: '报酬说明', info_content: '推广佣金' },
  ],
};
/** The API's defaults, in fen. */
const DEFAULT_LIMITS = { max_minor: 20_000, daily_limit_minor: 200_000 };
const NO_LIMITS = { max_minor: null, daily_limit_minor: null };
const NO_DETAIL = { info_type: '', info_content: '' };

/** @param {string} text */
const appsIn = text => [...new Set(text.split(/[\s,，;；]+/).filter(Boolean))];

/** Returns the options as the form edits them. @param {Options} options */
export function wechatDraft({ app_ids = [], shipping_app_ids = [], transfer_scene, transfer_limits }) {
  const scene = transfer_scene ?? DEFAULT_SCENE;
  const details = scene.report_infos;
  const report_infos = Array.from({ length: Math.max(details.length, 2) }, (_, at) => details[at] ?? NO_DETAIL);
  return {
    app_ids: app_ids.join(' '),
    shipping_app_ids,
    transfer_scene: { ...scene, report_infos },
    transfer_limits: transfer_limits ?? NO_LIMITS,
  };
}

/** The reverse of `wechatDraft`. @param {ReturnType<typeof wechatDraft>} draft @param {string} ownApp */
export function wechatOptions(
  { app_ids, shipping_app_ids, transfer_scene: { scene_id, report_infos }, transfer_limits },
  ownApp,
) {
  const limits = Object.entries(transfer_limits).filter(([, minor]) => minor !== null);
  const apps = appsIn(app_ids).filter(app => app !== ownApp);
  const details = report_infos.map(one => ({ info_type: one.info_type.trim(), info_content: one.info_content.trim() }));
  return {
    app_ids: apps,
    shipping_app_ids: shipping_app_ids.filter(app => app === ownApp || apps.includes(app)),
    transfer_scene: { scene_id: scene_id.trim(), report_infos: details.filter(one => one.info_type || one.info_content) },
    transfer_limits: limits.length ? { ...DEFAULT_LIMITS, ...Object.fromEntries(limits) } : null,
  };
}

/** @param {{ field: import('../../components/form.js').Binder, draft: ReturnType<typeof wechatDraft>, ownApp: string }} props */
export const WechatFields = ({ field, draft, ownApp }) => html`
  <${Text}
    ...${field('options/app_ids', t('Further AppIDs'))}
    help=${t('Official accounts, mini programs and apps that are linked to this merchant, separated by spaces.')}
    autocapitalize="off"
    spellcheck=${false}
  />
  <${Choices}
    ...${field('options/shipping_app_ids', t('Report shipments to WeChat'))}
    help=${t('Choose the mini programs with 订单发货管理. Each needs its AppSecret in the settings of sign-in.')}
    options=${appsIn(`${ownApp} ${draft.app_ids}`).map(app => [app, app])}
  />
  ${isInUse('AGENTS') && html`<${PayoutFields} field=${field} draft=${draft} />`}
`;

/** @param {{ field: import('../../components/form.js').Binder, draft: ReturnType<typeof wechatDraft> }} props */
const PayoutFields = ({ field, draft }) => html`
  <${Group} label=${t('Payouts to agents')} help=${t('As granted under 商家转账 in the merchant platform. 1005 is 佣金报酬.')}>
    <div class="stack">
      <${Text} ...${field('options/transfer_scene/scene_id', t('Transfer scene ID'))} />
      ${draft.transfer_scene.report_infos.map((_, at) => html`
        <div key=${at} class="grid-2">
          <${Text} ...${field(`options/transfer_scene/report_infos/${at}/info_type`, t('Type of statement {n}', { n: at + 1 }))} />
          <${Text}
            ...${field(`options/transfer_scene/report_infos/${at}/info_content`, t('Text of statement {n}', { n: at + 1 }))}
          />
        </div>
      `)}
    </div>
  <//>
  <${Group}
    label=${t('WeChat’s limits for payouts')}
    help=${t(
      'Copy them from 转账额度 in the merchant platform. They begin at ¥200 a transfer and ¥2,000 a day, or ¥200 a day for sole traders.',
    )}>
    <div class="grid-2">
      <${Minor} currency="CNY" ...${field('options/transfer_limits/max_minor', t('Limit per transfer'))} />
      <${Minor} currency="CNY" ...${field('options/transfer_limits/daily_limit_minor', t('Limit per agent and day'))} />
    </div>
  <//>
`;

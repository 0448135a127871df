// The shop's mini programs, which are among its ways to sign in.

import { t } from '../../browser/lib/i18n.js';

/** @typedef {{ id: string, platform: string, name: string }} MiniProgram `platform` is also the code of its payment provider. */

/** @param {import('../../browser/types').SignInMethods} [ways] @returns {MiniProgram[]} */
export function miniPrograms(ways) {
  const ofWechat = (ways?.wechat_apps ?? []).filter(app => app.kind === 'MINI_PROGRAM');
  return [
    ...ofWechat.map(app => ({ id: app.app_id, platform: 'wechat', name: t('WeChat') })),
    ...(ways?.alipay_app_id ? [{ id: ways.alipay_app_id, platform: 'alipay', name: t('Alipay') }] : []),
  ];
}

// Hides the settings that belong to other countries than the shop's, unless it uses them.

import { home } from '../../browser/lib/format.js';
import { session } from './session.js';
import { signal } from '../../browser/lib/ui.js';

const KEY = 'agora.foreign';
/** The codes of payment methods, carriers, message services and protections. */
const CHINESE = ['wechat', 'alipay', 'sf', 'kuaidi100', 'aliyun', 'dingtalk', 'wecom', 'wechat_payouts_limited'].concat([
  'unionpay',
  'cainiao',
  'zto',
  'yto',
  'sto',
  'yunda',
  'jt',
  'jd',
  'deppon',
  'china_post',
]);

export const showsForeign = signal(localStorage.getItem(KEY) === 'true');

/** @param {boolean} isOn */
export function showForeign(isOn) {
  localStorage.setItem(KEY, String(isOn));
  showsForeign.value = isOn;
}

/** A shop elsewhere that sells in CNY has Chinese buyers. */
export const showsChina = () => session.value?.shop?.country === 'CN' || home.value === 'CNY' || showsForeign.value;

/** @param {string} code @param {{ provider: string }[]} [accounts] those that the shop has connected */
export const isLocal = (code, accounts = []) =>
  showsChina() || !CHINESE.includes(code.toLowerCase()) || accounts.some(one => one.provider === code);

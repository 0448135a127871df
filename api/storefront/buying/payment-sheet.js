// WeChat Pay's sheets in WeChat's own browser. A result is only a hint: the shop's API says whether it was paid.

import { calculate } from './api.js';

/** The content security policy of the agents' portal names this file. */
const SDK_URL = 'https://res.wx.qq.com/open/js/jweixin-1.6.0.js';
/** Time for which a page waits for WeChat to accept its signature. */
const CONFIG_WAIT_MS = 8_000;
const TRANSFER = 'requestMerchantTransfer';
/** Time for which a page waits for WeChat to add its bridge. */
const BRIDGE_WAIT_MS = 5_000;

/** @typedef {'OPEN' | 'DONE' | 'CANCELLED' | 'FAILED'} SheetState */

/** @returns {Promise<any>} */
const findBridge = () =>
  new Promise(resolve => {
    const found = () => resolve(/** @type {any} */ (window).WeixinJSBridge);
    if ('WeixinJSBridge' in window) return found();
    document.addEventListener('WeixinJSBridgeReady', found, { once: true });
    setTimeout(found, BRIDGE_WAIT_MS);
  });

/**
 * Resolves when the sheet has closed.
 * @param {string} method @param {string} name with which its results begin @param {object} params @returns {Promise<SheetState>}
 */
async function invoke(method, name, params) {
  const bridge = await findBridge();
  if (!bridge) return 'FAILED';
  /** @type {{ err_msg?: string } | undefined} */
  const result = await new Promise(resolve => bridge.invoke(method, params, resolve));
  if (result?.err_msg === `${name}:ok`) return 'DONE';
  return result?.err_msg === `${name}:cancel` ? 'CANCELLED' : 'FAILED';
}

/** @param {object} params */
export const openSheet = params => invoke('getBrandWCPayRequest', 'get_brand_wcpay_request', params);

/** @returns {Promise<any>} */
const loadSdk = () =>
  new Promise((resolve, onerror) => {
    const onload = () => resolve(/** @type {any} */ (window).jWeixin);
    if ('jWeixin' in window) return onload();
    document.head.append(Object.assign(document.createElement('script'), { src: SDK_URL, onload, onerror }));
  });

/** Registers this page with WeChat. Returns whether its version has the sheet. @param {string} app_id @returns {Promise<boolean>} */
async function prepareTransfer(app_id) {
  const config = await calculate('/auth/wechat/js-config', { app_id, path: location.pathname + location.search });
  const wx = await loadSdk();

  return new Promise((resolve, fail) => {
    const jsApiList = [TRANSFER];
    const success = (/** @type {any} */ { checkResult }) => resolve(!!checkResult?.[TRANSFER]);
    wx.config({ ...config, jsApiList });
    wx.error(fail);
    wx.ready(() => wx.checkJsApi({ jsApiList, success, fail }));
  });
}

/**
 * Lets an agent accept a payout. A page that cannot be registered still asks for the sheet, because the payout would otherwise expire.
 * @param {{ appId: string }} params @returns {Promise<SheetState>}
 */
export async function openTransferSheet(params) {
  const late = new Promise(resolve => setTimeout(resolve, CONFIG_WAIT_MS, true));
  const mayOpen = await Promise.race([prepareTransfer(params.appId).catch(() => true), late]);
  return mayOpen ? invoke(TRANSFER, TRANSFER, params) : 'FAILED';
}

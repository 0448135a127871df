// How this device can pay, with the products that the merchant has enabled at each provider.

import { isInWechat } from './wechat.js';

/** @typedef {{ label?: string, instructions?: string, offered?: boolean }} OwnMethod */
/** @type {Record<string, (import('../../browser/types').AccountOptions & OwnMethod) | undefined>} */
const options = JSON.parse(document.querySelector('[data-options]')?.getAttribute('data-options') ?? '{}');
const { userAgent } = navigator;

export const isPhone = /Mobi/.test(userAgent);
const isWechat = /MicroMessenger/.test(userAgent);
const isWechatOnComputer = /WindowsWechat|MacWechat/.test(userAgent);

const wechatScenes = () => {
  if (isWechatOnComputer) return ['NATIVE', 'JSAPI'];
  if (isInWechat()) return ['JSAPI', 'H5', 'NATIVE'];
  return isPhone ? ['H5', 'JSAPI', 'NATIVE'] : ['NATIVE'];
};

/** The scenes that a web page can use, the best for this device first. A phone cannot scan its own screen. @type {Record<string, string[]>} */
const PREFERRED = {
  wechat: wechatScenes(),
  alipay: isPhone ? ['H5', 'PAGE', 'NATIVE'] : ['PAGE', 'NATIVE'],
  stripe: ['PAGE'],
  app: [isPhone ? 'H5' : 'PAGE'],
  unionpay: isPhone ? ['H5', 'PAGE'] : ['PAGE'],
  paypal: ['PAGE'],
};

/** Returns the texts of a method that the shop has defined. Other methods have none. @param {string} id @returns {OwnMethod} */
export const ownMethod = id => options[id] ?? {};

/** Whether the order waits until staff confirm the money. @param {string} [id] */
export const isLikeTransfer = id => id === 'bank_transfer' || !!id?.startsWith('manual_');

export const manualMethods = () => Object.keys(options).filter(id => isLikeTransfer(id) && ownMethod(id).offered);

/** @param {string} provider @param {string} scene */
export const hasScene = (provider, scene) => options[provider]?.scenes?.some(one => one === scene) ?? true;

/** @param {string} provider */
export const sceneOf = provider => PREFERRED[provider?.replace(/_\d+$/, '')]?.find(scene => hasScene(provider, scene));

/** Whether a method has a scene for this device, or needs none. @param {string} provider */
export const hasWayToPay = provider => !PREFERRED[provider] || !!sceneOf(provider);

/** WeChat on a phone opens neither Alipay nor its own page for phones, and pays no code on its screen. @param {string} provider */
export const isBlockedByWechat = provider =>
  isWechat && !isWechatOnComputer && ['wechat', 'alipay'].includes(provider) && sceneOf(provider) !== 'JSAPI';

/** Whether this phone can pay only after it has opened the page in WeChat. @param {string} provider */
export const needsWechat = provider => sceneOf(provider) === 'JSAPI' && !isInWechat();

/** Returns Alipay's monthly plans for an amount. @param {string} provider @param {{ amount: number } | undefined} due */
export const huabeiPlans = (provider, due) =>
  (options[provider]?.huabei ?? []).filter(({ min_minor = 0 }) => due && due.amount >= min_minor);

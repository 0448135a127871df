// Rejections and warnings in the words of a buyer. Any other one has the shop's own Chinese message.

import { ApiError } from './api';

export type Reason = {
  code?: string | null;
  reason?: string;
  provider?: string;
  available?: number;
  limit?: number;
  unpaid_orders?: unknown;
  message?: string;
  translations?: Record<string, string>;
};

const TEXTS: Record<string, string> = {
  PRICE_CHANGED: '价格有变动，请核对最新金额',
  QUOTE_STALE: '购物车有变动，请核对后重新提交',
  CONSENT_REQUIRED: '店铺条款已更新，请阅读后重新提交',
  INVENTORY_SHORTAGE: '库存不足',
  PRESALE_QUOTA_EXCEEDED: '预售名额不足',
  PRESALE_MIXED: '预售商品需要单独结算',
  CURRENCY_MISMATCH: '不同币种的商品需要分开结算',
  SKU_NOT_SELLABLE: '商品已下架',
  NOT_DELIVERABLE: '该地址暂不支持配送',
  RATES_UNAVAILABLE: '暂时无法计算运费，请稍后再试',
  FIELD_INVALID: '填写的信息不完整或不符合要求',
  INSUFFICIENT_BALANCE: '余额不足，请选择其他支付方式',
  GIFT_CARD_SPENT: '订单中的礼品卡已被使用，请联系商家',
  PAYMENT_METHOD_UNAVAILABLE: '该支付方式暂不可用，请更换或联系商家',
  SHIPPING_PAUSED: '商家已暂停发货，请稍后下单',
  SHOP_CLOSED: '店铺暂未营业',
  SIGN_IN_AGAIN: '请退出后重新登录，再进行此操作',
  TOTAL_ABOVE: '订单金额超出该支付方式的上限',
  BELOW_MINIMUM: '订单金额低于该支付方式的下限',
  UNPAID_STOCK: '数量较多，请减少数量或在线支付',
  NETWORK_STOCK: '该商品的待付款订单过多，请先付款或取消',
  UNPAID_RESTOCKS: '进货数量较多，请分批下单付款，或使用余额支付',
  AGENT_STOCK_SHORTAGE: '你的可用库存不足',
  REFUND_WINDOW_CLOSED: '已超过售后期限，请联系商家',
  AFTERSALE_OPEN: '这些商品已有进行中的售后',
  INVALID_TRANSITION: '当前无法进行此操作，如有需要请联系商家',
  OPEN_ORDER: '还有未完成的订单，请先取消或确认收货',
  OPEN_CASE: '还有进行中的售后，请先完成或撤销',
  OPEN_REFUND: '还有退款未到账，请稍后再试',
  OPEN_PAYMENT: '还有付款在处理中，请稍后再试',
  WALLET_BALANCE: '账户还有余额，请先联系商家结清',
  AGENT: '请先联系商家结清佣金和库存，并停用代理资格',
  ABANDONED: '该商品多次下单未付款，请稍后再试或联系商家',
};

const COUPON_TEXTS: Record<string, string> = {
  UNKNOWN: '优惠码不存在，请检查后重新输入',
  MIN_SPEND: '未达到优惠券的使用金额',
  MIN_QUANTITY: '未达到优惠券的使用件数',
  NOT_STARTED: '优惠券还未生效',
  ENDED: '优惠券已过期',
  COUPON_LOCKED: '优惠券已用于一笔待付款订单',
  COUPON_REDEEMED: '优惠券已使用',
  CUSTOMER_LIMIT: '已达到每人的领用上限',
  USES_EXHAUSTED: '优惠券已被抢光',
  BUDGET_EXHAUSTED: '优惠券已被抢光',
  NO_MATCHING_ITEM: '优惠券不适用于所选商品',
  EXCLUSIVE: '优惠券不能与其他优惠同享',
  STACK_GROUP: '优惠券不能与其他优惠同享',
};

const CARD_TEXTS: Record<string, string> = {
  EMPTY: '礼品卡余额已用完',
  EXPIRED: '礼品卡已过期',
  CURRENCY: '礼品卡的币种不同',
  BUYS_GIFT_CARDS: '礼品卡不能用于购买礼品卡',
};

const INPUTS: Record<string, string> = {
  name: '姓名',
  phone: '手机号',
  email: '邮箱',
  line1: '详细地址',
  tax_no: '税号',
  bank_account: '银行账号',
};

export const cardReason = (reason = ''): string => CARD_TEXTS[reason] ?? '该礼品卡当前不可用，请联系商家';
export const couponReason = (reason = ''): string => COUPON_TEXTS[reason] ?? '该优惠券当前不可用';

export function reasonText({ code, reason, available, limit, unpaid_orders, message, translations }: Reason): string | undefined {
  if (code?.startsWith('COUPON_')) return couponReason(reason);
  if (code === 'CHECKOUT_RULE' || reason === 'CHECKOUT_RULE') return translations?.['zh-CN'] ?? message;
  if (code === 'MAINTENANCE') return `店铺维护中，暂停下单。${translations?.['zh-CN'] ?? reason ?? ''}`;
  if (code === 'PURCHASE_CAP_EXCEEDED') return `每人限购 ${limit} 件，还可购买 ${available} 件`;
  if (reason === 'LINE_QUANTITY') return `每单限购 ${limit} 件`;
  if (unpaid_orders) return '待付款订单过多，请先付款或取消';
  if (available && (code === 'LOW_STOCK' || code === 'INVENTORY_SHORTAGE')) return `仅剩 ${available} 件`;
  return TEXTS[reason ?? ''] ?? TEXTS[code ?? ''];
}

export const reasonOf = (error: unknown): string | undefined =>
  error instanceof ApiError ? (error.problem.details as Reason)?.reason : undefined;

export function explain(error: unknown): string {
  if (!(error instanceof ApiError)) return error instanceof Error ? error.message : '操作未完成，请重试';
  if (error.isUnknown) return '网络不稳定，请重试，不会重复提交';

  const { code, details, message, errors } = error.problem;
  const input = INPUTS[errors?.[0]?.pointer.split('/').pop() ?? ''];
  if (input) return `请检查${input}是否正确`;
  if ((details as Reason)?.provider === 'gift_card') return cardReason(reasonOf(error));
  return reasonText({ ...(details as Reason), code }) ?? message ?? '网络连接失败，请重试';
}

// The types of promotions: their names, their own fields with initial values, and their offer in words.

import { money, rateText } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';

/** @returns {Record<string, { name: string, example: string, icon: string, blank: object }>} */
export const types = () => ({
  PERCENT: {
    name: t('Percentage off'),
    example: t('Such as 10% off a category.'),
    icon: 'percent',
    blank: { off_bps: 1000, stage: 'ITEM' },
  },
  FIXED: {
    name: t('Amount off'),
    example: t('Once per order, or for each unit.'),
    icon: 'banknote',
    blank: { off_minor: null, each: false, stage: 'ORDER' },
  },
  THRESHOLD_OFF: {
    name: t('Spend and save'),
    example: t('Such as 50 off 300, and 120 off 600.'),
    icon: 'layers',
    blank: { tiers: [{ min_minor: null, off_minor: null }], repeat: false, stage: 'ORDER' },
  },
  BUY_X_GET_Y: {
    name: t('Buy X, get Y'),
    example: t('Three for two, or the second at half price.'),
    icon: 'boxes',
    blank: { allocation: 'GET_LINES', buy_quantity: 2, get_quantity: 1, get_off_bps: 10_000 },
  },
  GIFT: {
    name: t('Free gift'),
    example: t('Adds products to the order at no charge.'),
    icon: 'gift',
    blank: { gifts: [], gift_is_kept: false, minimum_after_coupons: true },
  },
  FREE_SHIPPING: {
    name: t('Free shipping'),
    example: t('For all orders, or from an amount.'),
    icon: 'truck',
    blank: { covers: 'ITS_LINES' },
  },
  MEMBER_PRICE: {
    name: t('Special price'),
    example: t('Fixed prices, for members or for everyone.'),
    icon: 'star',
    blank: { prices: [] },
  },
  PRESALE: { name: t('Presale'), example: t('A deposit now, the balance later.'), icon: 'clock', blank: { missed: 'FORFEIT' } },
});

/** @param {any} promotion */
export function offerText(promotion) {
  const inMoney = (/** @type {number} */ amount) => money({ amount, currency: promotion.currency });
  const off = (/** @type {any} */ of) => t('{amount} off', { amount: of.off_bps ? rateText(of.off_bps) : inMoney(of.off_minor) });
  /** @param {string} offer */
  const from = (offer, { min_minor, min_quantity } = promotion) => {
    const minimum = [min_minor && inMoney(min_minor), min_quantity && t('{n} unit|{n} units', { n: min_quantity })]
      .filter(Boolean)
      .join(', ');
    if (!minimum) return offer;
    return promotion.repeat
      ? t('{offer} for every {minimum}', { offer, minimum })
      : t('{offer} from {minimum}', { offer, minimum });
  };
  const { buy_quantity: buy, get_quantity: get, get_off_bps: bps } = promotion;
  switch (promotion.type) {
    case 'PERCENT':
    case 'FIXED':
      return from(promotion.each ? t('{amount} each', { amount: off(promotion) }) : off(promotion));
    case 'THRESHOLD_OFF':
      return promotion.tiers.map((/** @type {object} */ tier) => from(off(tier), tier)).join(' · ');
    case 'BUY_X_GET_Y':
      return from(
        bps === 10_000
          ? t('Buy {buy}, get {get} free', { buy, get })
          : t('Buy {buy}, get {get} at {part} off', { buy, get, part: rateText(bps) }),
      );
    case 'PRESALE':
      return t('A deposit of {deposit} counts as {worth}', {
        deposit: inMoney(promotion.deposit_minor),
        worth: inMoney(promotion.worth_minor),
      });
    default:
      return from(types()[promotion.type].name);
  }
}

// Tells a buyer what the check of the VAT id means for the tax.

import { t } from '../../browser/lib/i18n.js';
import { html } from '../../browser/lib/ui.js';
import { Notice } from './page.js';

/** @param {any} bill @param {string[]} reasons */
const isTaxedAs = (bill, ...reasons) =>
  !!bill?.taxes?.some((/** @type {any} */ tax) => tax.tax_minor > 0 && reasons.includes(tax.reason));

/** VIES does not know British numbers. @param {any} bill */
const isBritish = bill => bill?.taxes?.some((/** @type {any} */ tax) => tax.place === 'GB');

/** @param {{ result: string, bill: any }} props */
export function VatAtCheckout({ result, bill }) {
  const notice = (/** @type {string} */ text, tone = '') => html`<${Notice} tone=${tone || undefined} text=${text} />`;
  if (!result) return null;
  if (result === 'CHECKING') return notice(t('Checking your VAT ID…'));
  if (isTaxedAs(bill, 'DOMESTIC')) return notice(t('Sales within our own country have VAT, also with a foreign VAT ID.'));
  if (result === 'VALID') return notice(t('Your VAT ID is confirmed.'), 'good');
  if (!isTaxedAs(bill, 'HOME_RATE', 'DESTINATION')) return null;
  if (result === 'INVALID' && isBritish(bill))
    return notice(t('This is no British VAT number. Correct it, or order with VAT.'), 'warn');

  return notice(
    result === 'INVALID'
      ? t('The EU’s register (VIES) does not list this VAT ID. Correct it, or order with VAT.')
      : t('We can’t check your VAT ID right now. You can order with VAT, and we’ll refund it once the ID is confirmed.'),
    'warn',
  );
}

/** @param {{ check?: { result: string, follow_up: string | null }, order: any }} props */
export function VatOfOrder({ check, order }) {
  if (!check || !isTaxedAs(order, 'HOME_RATE', 'DESTINATION') || (check.result === 'INVALID' && isBritish(order))) return null;

  const text = {
    INVALID: t('The EU’s register (VIES) does not list your VAT ID, so this order has VAT.'),
    UNAVAILABLE: check.follow_up && t('We are still checking your VAT ID. Once it is confirmed, we’ll refund the VAT.'),
    VALID: check.follow_up && t('Your VAT ID is now confirmed. We’ll review the VAT on this order.'),
  }[check.result];
  return text ? html`<${Notice} text=${text} />` : null;
}

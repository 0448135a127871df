// Why a sale has its tax, and why that cannot be corrected.

import { number } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { placeName } from '../../browser/lib/regions.js';

/** @returns {Record<string, string>} */
export const taxReasons = () => ({
  UNRECORDED: t('No reason recorded'),
  DOMESTIC: t('Domestic sale'),
  HOME_RATE: t('Sold abroad at your own rate'),
  DESTINATION: t('Rate of the destination'),
  EXPORT: t('Tax-free export'),
  OUT_OF_SCOPE: t('Digital goods outside the tax area'),
  INTRA_COMMUNITY: t('Goods for a business in the EU'),
  REVERSE_CHARGE: t('Reverse charge'),
  EXEMPT_CUSTOMER: t('Exempt customer'),
  SMALL_BUSINESS: t('Small business'),
  NOT_REGISTERED: t('Not registered there'),
  GIFT_CARD: t('Gift card'),
  NO_RATE: t('No rate for this place'),
});

/** @returns {Record<string, string>} */
export const taxObstacles = () => ({
  NO_POLICY: t('Apply your country’s rules first.'),
  NO_BILL: t('This order has no tax to correct.'),
  REFUNDED: t('This order has no tax to correct.'),
  UNPAID: t('The tax can be corrected once the order is paid.'),
  NET_PRICES: t('Prices were without tax, so the buyer would have to pay another total.'),
  DISPUTE: t('The order has an open or a lost dispute.'),
  OPEN_REFUND: t('Finish the open case or refund first.'),
  ERASED: t('The buyer’s postcode and VAT id are erased. Check the invoice before you add tax.'),
  RULES_CHANGED: t('Your rules or products have changed since this order. Correct it only if its tax was wrong at the time.'),
  TOO_MANY: t('The tax was corrected too often.'),
  UNCHECKED_VAT_ID: t('The buyer gave a VAT id. Check it before you add tax.'),
});

/** @param {number} ppm */
export const taxRateText = ppm => number(ppm / 1e6, { style: 'percent', maximumFractionDigits: 4 });

/** @param {string} code */
export const taxPlaceName = code => (code === 'XI' ? t('Northern Ireland') : placeName(code));

/** @returns {Record<string, string>} */
export const taxFlags = () => ({
  COUNTRIES_DIFFER: t('Digital goods are billed to another country than that of the address. Check where the buyer lives.'),
  STANDARD_RATE_USED: t('A tax class has no rate for this place, so the standard rate was used.'),
  UNKNOWN_POSTCODE: t(
    'The postcode is in another state or province than the address names, or your rate tables lack it. Check the address.',
  ),
  UNKNOWN_PLACE: t('The place is unknown, so your own rate was used.'),
  ABOVE_MAXIMUM: t('The goods exceed the maximum of your registration, so the buyer pays tax at the border.'),
  TERRITORY: t('This address is in a tax-free territory. Check that the town fits the postal code.'),
  COLLECTED: t('The goods have your own tax, because the buyer collects them.'),
});

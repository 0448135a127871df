// Says in the person's language what the API warns of after a write.

import { t } from '../../browser/lib/i18n.js';

/** @param {import('../../browser/types').Warning} warning @returns {string} */
export const warningText = ({ code, value, message }) =>
  /** @type {Record<string, string>} */ ({
    UNKNOWN_LEVEL: t('There is no customer level “{value}”. Correct it, or add the level in the settings.', { value }),
    UNKNOWN_TAX_CLASS: t('There is no tax class “{value}”, so the standard class applies.', { value }),
    UNKNOWN_CURRENCY: t('“{value}” is not a currency code like CNY or USD. Payment providers will reject it.', { value }),
    UNKNOWN_COUNTRY: t('“{value}” is not a country code like CN or US.', { value }),
    NO_SHIPPING_FEES: t('No shipping method has fees in {value}, so buyers can’t order. Change the shipping settings.', {
      value,
    }),
    NO_PUBLIC_URL: t('Enter the public address of the shop. Without it, e-mails have no links and passwords can’t be reset.'),
    NO_WEIGHT: t('“{value}” has no weight, so it ships at the lowest fee. Enter the weight of each variant.', { value }),
    NO_TAX_RATE: t('You deliver to {places} without a tax rate', { places: value.replace('*', t('other countries')) }),
    MISSING_PAGE: t('The shop has no page at “{value}”, so visitors will see an error.', { value }),
    HIDDEN_CATEGORY: t('“{value}” is hidden, but the promotion applies to its products. Set a start, or pause it.', { value }),
  })[code] ?? message;

// Keeps the cart's price in step with the address and the billing data in the checkout's form.

import { useLayoutEffect, useRef, useState } from '../../browser/lib/ui.js';
import { cart, changeCart, checkVatId, deliverTo } from './cart.js';
import { useAction } from './page.js';
import { shopRules } from './shop-rules.js';

/** Time without input after which a postcode or a VAT id is priced. A call to an app can cost money. */
const TYPING_MS = shopRules.prices_by_street ? 1_000 : 500;

/** @typedef {{ country: string, region: string | null, postal_code?: string, city?: string, line1?: string }} Place */

/** @param {string} country */
export const isPricedByPostcode = country => !!shopRules.postcode_countries?.includes(country);

/** Returns what a price depends on, without a region that the buyer is still typing. @param {Record<string, string>} address @returns {Place} */
export const placeIn = ({ country, region, postal_code }) => ({
  country,
  region: new RegExp(`^${country}-[A-Z0-9]{1,3}$`).test(region) ? region : null,
  postal_code: ((isPricedByPostcode(country) || shopRules.judges_address) && postal_code?.trim()) || undefined,
});

/**
 * @param {Place | null} place null if the form has no fields for one
 * @param {{ address?: Record<string, string>, vat_id?: string } | undefined} billing
 * @param {unknown[]} causes a change of any of them prices the cart again
 */
export function useCheckoutPricing(place, billing, causes) {
  const action = useAction();
  const [vat, setVat] = useState({ id: '', result: '' });
  const latest = useRef(0);
  const hasPolicy = !!shopRules.tax_area;
  const vatId = (hasPolicy && billing?.vat_id?.trim()) || '';
  const address = hasPolicy && billing?.address ? placeIn(billing.address) : null;

  const price = () =>
    action.run(async () => {
      const turn = ++latest.current;
      const result = vatId && (await checkVatId(vatId));
      if (turn !== latest.current) return;

      // The order checks the id again, so the cart has it also while VIES is unavailable.
      const billed = address || result ? { address, vat_id: result ? vatId : null } : null;
      const details = {
        postal_code: place?.postal_code,
        city: place?.city,
        line1: place?.line1,
        billing: hasPolicy ? billed : undefined,
      };
      if (place) await deliverTo(place.country, place.region, details);
      // Without fields for a place, the buyer could not correct an earlier destination.
      else if (cart.value.destination || hasPolicy) await changeCart({ destination: null, billing: details.billing });
      setVat({ id: vatId, result });
    });

  const typed = [place?.postal_code, place?.city, place?.line1, address?.postal_code, vatId].join('\n');
  const [settled, settle] = useState(typed);
  const isTyping = typed !== settled;
  useLayoutEffect(() => {
    const timer = setTimeout(() => settle(typed), TYPING_MS);
    return () => clearTimeout(timer);
  }, [typed]);
  useLayoutEffect(() => {
    if (!isTyping) price();
  }, [isTyping, place?.country, place?.region, address?.country, address?.region, ...causes]);

  const vatResult = vat.id === vatId ? vat.result : vatId && action.isBusy ? 'CHECKING' : '';
  return { ...action, isBusy: action.isBusy || isTyping, price, vatResult };
}

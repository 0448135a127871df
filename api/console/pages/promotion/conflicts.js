// Warns of promotions whose order of application depends only on their codes.

import { useList, useResource } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { may } from '../../lib/session.js';
import { html } from '../../../browser/lib/ui.js';
import { Icon } from '../../../browser/components/basic.js';

const SHOWN_MAX = 5;

/**
 * Returns the conflicts that buyers can meet. The API also lists two codes of which a buyer can use only one, because
 * that limit does not apply to the orders of staff and programs.
 */
function useConflicts() {
  /** @type {import('../../../browser/types').PromotionConflict[]} */
  const all = useResource('/promotions/conflicts').data?.data ?? [];
  const checkout = useResource(all.length > 0 && may('settings:read') && '/config/checkout');
  const isLimited = checkout.data?.coupons_per_order_max === 1;
  const { data, loading } = useList(isLimited && '/promotions', { status_in: 'ACTIVE' });
  if (isLimited ? loading : may('settings:read') && checkout.loading) return [];
  /** @type {import('../../../browser/types').Promotion[]} */
  const promotions = (isLimited && data?.data) || [];
  const limited = new Set(promotions.filter(one => one.needs_coupon && one.type !== 'FREE_SHIPPING').map(one => one.code));
  return all.filter(({ a, b }) => !(limited.has(a) && limited.has(b)));
}

/** @param {{ code?: string }} props `code` selects the conflicts of one promotion. */
export function Conflicts({ code }) {
  const pairs = useConflicts()
    .filter(({ a, b }) => !code || a === code || b === code)
    .map(pair => t('{a} and {b}', pair));
  return (
    pairs.length > 0 && html`
      <div class="banner" data-tone="warn">
        <${Icon} name="triangle-alert" />
        <p>
          <b class="strong">
            ${t('{n} conflict: {pairs}.|{n} conflicts: {pairs}.', {
              n: pairs.length,
              pairs: pairs.slice(0, SHOWN_MAX).join('; ') + (pairs.length > SHOWN_MAX ? ' …' : ''),
            })}
          </b>${' '}
          ${t(
            'They apply to the same products with the same priority, so their codes decide which comes first. Change a priority, or put them in one group.',
          )}
        </p>
      </div>
    `
  );
}

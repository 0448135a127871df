// Warns of promotions whose order of application depends only on their codes.

import { useResource } from '../../lib/api.js';
import { t } from '../../lib/i18n.js';
import { html } from '../../lib/ui.js';
import { Icon } from '../../components/basic.js';

const SHOWN_MAX = 5;

/** @param {{ code?: string }} props `code` selects the conflicts of one promotion. */
export function Conflicts({ code }) {
  /** @type {{ a: string, b: string }[]} */
  const all = useResource('/promotions/conflicts').data?.data ?? [];
  const pairs = all.filter(({ a, b }) => !code || a === code || b === code).map(pair => t('{a} and {b}', pair));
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

// Reports the items that a customer chose as a guest, and that did not fit into the account's cart.

import { t } from '../../browser/lib/i18n.js';
import { html } from '../../browser/lib/ui.js';
import { discardLeftOver, leftOver, loadCart } from './cart.js';
import { Failure, Notice, useAction } from './page.js';

export function LeftOver() {
  const { isBusy, problem, on } = useAction();
  const n = leftOver.value;
  return (
    n > 0 && html`
      <div class="stack left-over" data-gap="s">
        <${Notice}
          tone="warn"
          text=${t(
            'Your cart is too full for the item that you chose before signing in. We’ve kept it: make room, then add it.|Your cart is too full for the {n} items that you chose before signing in. We’ve kept them: make room, then add them.',
            { n },
          )}>
          <button type="button" aria-busy=${isBusy} onClick=${on(loadCart)}>
            ${t('Add now')}
          </button>
          <button type="button" onClick=${discardLeftOver}>
            ${t('Discard')}
          </button>
        <//>
        <${Failure} of=${problem} />
      </div>
    `
  );
}

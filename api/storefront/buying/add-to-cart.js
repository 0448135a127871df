// Quantity and "Add to cart" on the page of a product.

import { Stepper } from '../../browser/components/fields.js';
import { t } from '../../browser/lib/i18n.js';
import { html, useEffect, useRef, useState } from '../../browser/lib/ui.js';
import { addLine, addWithValues, cart, prepareToAdd } from './cart.js';
import { useLineFields } from './entered-fields.js';
import { Failure, Notice, link, starter, useAction } from './page.js';
import { reportAdded } from './shop-events.js';

/** They outlive the form, which is rebuilt for each variant. */
let latestQuantity = 1;
let latestValues = {};

/** @param {{ sku: string, most: string, fields?: string }} props */
function AddToCart({ sku, most, fields }) {
  const hasFields = fields !== undefined;
  const entered = useLineFields(hasFields && sku, latestValues);
  latestValues = entered.values;
  const max = Number(most);
  const [quantity, setChosen] = useState(Math.min(latestQuantity, max));
  const choose = (/** @type {number} */ units) => setChosen((latestQuantity = units));
  const [outcome, setOutcome] = useState(/** @type {object | null} */ (null));
  const { isBusy, problem, on } = useAction();
  const before = useRef(/** @type {number | null} */ (null));
  const form = useRef(/** @type {HTMLElement | null} */ (null));
  // On a phone, the button can be at the lower edge of the screen.
  useEffect(() => {
    if (outcome || problem) form.current?.nextElementSibling?.scrollIntoView({ block: 'nearest' });
  }, [outcome, problem]);
  const add = async () => {
    setOutcome(null);
    if (hasFields) {
      await addWithValues({ sku_id: sku, quantity, fields: entered.patch }).catch(entered.reject);
      reportAdded(cart.value.lines, sku, quantity);
      return setOutcome({ tone: 'good', text: t('Added to cart') });
    }

    // The previous attempt may have succeeded, so its units must not be counted again.
    if (!problem?.isTemporary || !cart.value) before.current = null;
    before.current ??= await prepareToAdd(sku);
    const wanted = before.current + quantity;
    await addLine(sku, Math.min(wanted, max));
    reportAdded(cart.value.lines, sku, Math.min(wanted, max) - (wanted - quantity));
    setOutcome(
      wanted > max
        ? { tone: 'warn', text: t('Your cart has {n}, the most you can order.', { n: max }) }
        : { tone: 'good', text: t('Added to cart') },
    );
  };
  return html`
    ${entered.view && html`
      <form key="fields" class="stack" novalidate onSubmit=${on(add)}>
        ${entered.view}
      </form>
    `}
    <form class="line" data-gap="l" ref=${form} onSubmit=${on(add)}>
      <${Stepper} label=${t('Quantity')} value=${quantity} min=${1} max=${max} onInput=${choose} />
      <button class="btn" data-kind="main" data-size="l" aria-busy=${isBusy}>
        ${t('Add to cart')}
      </button>
    </form>
    <${Failure} of=${problem} />
    ${outcome && html`
      <${Notice} ...${outcome}>
        <a href=${link('/cart')}>${t('View cart')}</a>
      <//>
    `}
  `;
}

export const start = starter(AddToCart);

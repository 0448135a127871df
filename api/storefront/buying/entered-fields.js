// The own fields that a buyer fills in for an item or at the checkout.

import { OwnFieldInputs, ownFieldFaults, valueIn, withHints } from '../../browser/components/own-field.js';
import { money } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { html, useEffect, useLayoutEffect, useRef, useState } from '../../browser/lib/ui.js';
import { calculate, get } from './api.js';
import { cart, changeCart } from './cart.js';

/** @typedef {import('../../browser/components/own-field.js').Values} Values */
/** @typedef {import('../../browser/components/own-field.js').Definition} Definition */

/** Time without input after which the values are priced. */
const TYPING_MS = 400;

/** @param {string} on @param {string[]} asked the keys of the fields to show @param {Values} [stored] */
function useInputs(on, asked, stored = {}) {
  const [known, setKnown] = useState(/** @type {Definition[]} */ ([]));
  const [values, setValues] = useState(stored);
  const [faults, setFaults] = useState(/** @type {Values} */ ({}));
  const [rejections, setRejections] = useState(0);
  const group = useRef(/** @type {any} */ (null));
  const fields = known.filter(one => asked.includes(one.key)).map(withHints);

  // A rejection can come from a definition that has changed, or that could not be loaded.
  useEffect(() => {
    if (asked.length)
      get(`/storefront/fields?on=${on}`).then(
        ({ data }) => setKnown(data),
        () => {},
      );
  }, [String(asked), rejections]);
  useLayoutEffect(() => group.current?.querySelector('[aria-invalid="true"]')?.focus(), [rejections]);

  /** @param {any} problem @returns {never} */
  const reject = problem => {
    const { key, reason, sku_id } = problem.details ?? {};
    const isOwn = problem.code === 'FIELD_INVALID' && (on === 'line' || !sku_id);
    setFaults(ownFieldFaults(fields, isOwn ? [{ pointer: `/fields/${key}`, code: reason }] : problem.errors));
    setRejections(count => count + 1);
    throw problem;
  };
  /** @param {Values} next */
  const change = next => {
    setValues(next);
    setFaults({});
  };

  const keys = [...Object.keys(stored), ...asked];
  return {
    values,
    /** Also removes the values that are no longer asked for. */
    patch: Object.fromEntries(keys.map(key => [key, asked.includes(key) ? valueIn(values, key) : null])),
    rejections,
    reject,
    view: fields.length > 0 && html`
      <div class="stack" ref=${group}>
        <${OwnFieldInputs} fields=${fields} values=${values} errors=${faults} onChange=${change} />
      </div>
    `,
  };
}

/** @param {string | false} sku_id false if it has no fields @param {Values} [stored] */
export function useLineFields(sku_id, stored) {
  const [quote, setQuote] = useState(/** @type {any} */ (null));
  const inputs = useInputs('line', quote?.asked_fields ?? [], stored);
  useEffect(() => {
    if (!sku_id) return;

    let isWanted = true;
    const price = () =>
      calculate('/quotes/line', { sku_id, fields: inputs.values }).then(
        next => isWanted && setQuote(next),
        () => {},
      );
    const timer = setTimeout(price, quote ? TYPING_MS : 0);
    return () => {
      isWanted = false;
      clearTimeout(timer);
    };
  }, [sku_id, inputs.values, inputs.rejections]);

  const view = inputs.view && html`
    ${inputs.view}
    <p class="small strong" aria-live="polite">
      ${quote.surcharge.amount > 0 ? t('Plus {amount} each', { amount: money(quote.surcharge) }) : '\u00a0'}
    </p>
  `;
  return { ...inputs, patch: quote ? inputs.patch : inputs.values, view };
}

/** The cart keeps the values, because offers and rules can depend on them. */
export function useOrderFields() {
  const inputs = useInputs('order', cart.value.asked_fields ?? [], cart.value.fields);
  const timer = useRef(/** @type {any} */ (0));
  const latest = useRef(inputs.values);
  const store = async () => {
    clearTimeout(timer.current);
    const isStored = Object.entries(inputs.patch).every(
      ([key, value]) => JSON.stringify(value) === JSON.stringify(valueIn(cart.value.fields, key)),
    );
    if (!isStored) await changeCart({ fields: inputs.patch });
  };
  // A text that is not finished must not keep a ticked box from having its effect.
  const storeValid = (/** @type {{ errors?: { pointer: string }[] }} */ { errors = [] }) => {
    const valid = Object.entries(inputs.patch).filter(([key]) => errors.every(one => one.pointer !== `/fields/${key}`));
    const isLatest = latest.current === inputs.values;
    if (errors.length && valid.length && isLatest) changeCart({ fields: Object.fromEntries(valid) }).catch(() => {});
  };
  useLayoutEffect(() => {
    latest.current = inputs.values;
    timer.current = setTimeout(() => store().catch(storeValid), TYPING_MS);
    return () => clearTimeout(timer.current);
  }, [inputs.values, String(cart.value.asked_fields)]);

  return { ...inputs, save: () => store().catch(inputs.reject) };
}

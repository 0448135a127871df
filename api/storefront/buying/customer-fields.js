// The shop's own fields of a customer, for the registration and the profile.

import { OwnFieldInputs, ownFieldFaults, valueIn, withHints } from '../../browser/components/own-field.js';
import { fieldText } from '../../browser/lib/field-text.js';
import { comma } from '../../browser/lib/i18n.js';
import { html, useEffect, useState } from '../../browser/lib/ui.js';
import { get } from './api.js';

/** @typedef {import('../../browser/components/own-field.js').Values} Values */

/**
 * Returns the inputs, and the edited values for the request. The definitions are read again after a rejection,
 * because a required field may be missing on the page.
 * @param {boolean} isShown @param {import('./api.js').Problem | null | undefined} problem @param {Values} [stored]
 */
export function useCustomerFields(isShown, problem, stored) {
  const [all, setAll] = useState(/** @type {import('../../browser/types').StorefrontField[]} */ ([]));
  const [edits, setEdits] = useState(/** @type {Values} */ ({}));
  useEffect(() => {
    if (isShown)
      get('/storefront/fields?on=customer').then(
        ({ data }) => setAll(data),
        () => {},
      );
  }, [isShown, !!problem?.errors?.length]);

  const entered = all.filter(one => one.access === 'BUYER').map(withHints);
  const fixed = all.filter(one => one.access === 'PUBLIC' && valueIn(stored, one.key) !== null);
  const values = { ...stored, ...edits };
  const changed = entered.filter(({ key }) => valueIn(values, key) !== valueIn(stored, key));
  return {
    fields: changed.length ? Object.fromEntries(changed.map(({ key }) => [key, values[key]])) : undefined,
    inputs: html`
      <${OwnFieldInputs} fields=${entered} values=${values} onChange=${setEdits} errors=${ownFieldFaults(entered, problem?.errors)} />
      ${fixed.map(({ key, type, label, choice_labels }) => html`
        <div class="field" key=${key}>
          <span class="label">${label}</span>
          <p dir="auto">
            ${[values[key]]
              .flat()
              .map(one => (one === true ? '✓' : (valueIn(choice_labels, one) ?? fieldText(type, one))))
              .join(comma())}
          </p>
        </div>
      `)}
    `,
  };
}

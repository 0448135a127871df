// The own fields of a customer.

import { send } from '../../lib/api.js';
import { fieldText } from '../../../browser/lib/field-text.js';
import { comma, t } from '../../../browser/lib/i18n.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Tool } from '../../../browser/components/basic.js';
import { FormDialog } from '../../components/dialog-form.js';
import { valueIn } from '../../../browser/components/own-field.js';
import { FieldValues, useOwnFields } from '../../components/own-fields.js';
import { Card } from '../../components/page.js';

/** @typedef {import('../../../browser/components/own-field.js').Values} Values */

/** @param {unknown} value */
const textOf = value => (value === true ? t('yes') : [value ?? '–'].flat().join(comma()));

/** @param {{ customer: import('../../../browser/types').Customer }} props */
export function CustomerFields({ customer: { id, fields: stored = {} } }) {
  const fields = useOwnFields('customer');
  const [opened, open] = useState(/** @type {Values | null} */ (null));
  if (!fields.length) return null;

  /** The customer may have changed the other values meanwhile. @param {{ fields: Values }} form */
  const write = form => {
    const changed = Object.entries(form.fields).filter(
      ([key, value]) => JSON.stringify(value) !== JSON.stringify(valueIn(opened, key)),
    );
    return send('PATCH', `/customers/${id}`, { fields: Object.fromEntries(changed) });
  };
  return html`
    <${Card}
      title=${t('Own fields')}
      end=${
        may('customers:write') && html`<${Tool} kind="quiet" icon="pencil" label=${t('Enter values')} onClick=${() => open(stored)} />`
      }>
      <div class="stack" data-gap="s">
        ${fields.map(one => html`
          <div key=${one.key}>
            <small class="dim">${one.label}</small>
            <p class="pre" dir="auto">
              ${fieldText(one.type, textOf(valueIn(stored, one.key)))}
            </p>
          </div>
        `)}
      </div>
    <//>
    ${opened && html`
      <${FormDialog} title=${t('Own fields')} initial=${{ fields: opened }} write=${write} onClose=${() => open(null)}>
        ${(/** @type {import('../../components/form.js').Binder} */ field) => html`<${FieldValues} fields=${fields} field=${field} />`}
      <//>
    `}
  `;
}

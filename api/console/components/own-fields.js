// The own fields of an object in the console. Nothing is shown in a shop that has none.

import { useList } from '../lib/api.js';
import { t } from '../../browser/lib/i18n.js';
import { may } from '../lib/session.js';
import { html } from '../../browser/lib/ui.js';
import { OwnFieldInput, valueIn } from '../../browser/components/own-field.js';
import { Card } from './page.js';
import { PictureField } from './picture-field.js';

/** @typedef {import('../../browser/types').OwnField} OwnField */
/** @typedef {import('./form.js').Binder} Binder */

/** Returns the fields that are not archived, in their order. @param {string} on @returns {OwnField[]} */
export function useOwnFields(on) {
  /** @type {OwnField[]} */
  const all = useList(may('settings:read') && '/fields').data?.data ?? [];
  return all.filter(one => one.on === on && !one.archived).sort((a, b) => a.position - b.position);
}

/** `at` is the path of the values in the form. @param {{ fields: OwnField[], field: Binder, at?: string }} props */
export const FieldValues = ({ fields, field, at = 'fields' }) =>
  fields.map(one => {
    const { onInput, fault } = field(`${at}/${one.key}`, one.label);
    return html`
      <${OwnFieldInput}
        key=${one.key}
        field=${{ ...one, required: false, help: one.help ?? (one.access === 'STAFF' ? t('Buyers do not see it.') : null) }}
        value=${valueIn(field(at, t('Own fields')).value, one.key)}
        onChange=${onInput}
        error=${fault}
        Picture=${PictureField}
      />
    `;
  });

/** @param {{ on: string, field: Binder }} props */
export function OwnFieldsCard({ on, field }) {
  const fields = useOwnFields(on);
  if (!fields.length) return null;

  return html`
    <${Card} title=${t('Own fields')}>
      <div class="stack">
        <${FieldValues} fields=${fields} field=${field} />
      </div>
    <//>
  `;
}

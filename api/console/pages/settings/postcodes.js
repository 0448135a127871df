// The field for the postcodes of a shipping zone or a tax territory.

import { t } from '../../../browser/lib/i18n.js';
import { html } from '../../../browser/lib/ui.js';
import { Parsed } from '../../../browser/components/fields.js';

/** Spaces belong to postcodes. Phones replace three dots by one character. @param {string} text */
const read = text =>
  text
    .normalize('NFKC')
    .split(/[,;、\n]/)
    .map(part => part.trim())
    .filter(Boolean);

/** The patterns at a path. @param {{ field: import('../../components/form.js').Binder, at: string }} props */
export function Postcodes({ field, at }) {
  const bound = field(at, t('Only these postal codes'));
  /** @type {string[]} */
  const value = bound.value ?? [];
  const faults = value.map((_, n) => field(`${at}/${n}`, '').fault);
  const wrong = faults.findIndex(Boolean);
  return html`
    <${Parsed}
      ...${{ ...bound, value, read }}
      lines=${2}
      show=${(/** @type {string[]} */ patterns) => patterns.join(', ')}
      fault=${wrong < 0 ? bound.fault : `${value[wrong]}: ${faults[wrong]}`}
      help=${t('Whole codes or their beginnings, with commas. Write a range as first...last.')}
    />
  `;
}

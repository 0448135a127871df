// A line of an order in a refund, parcel or case.

import { entryText } from '../../browser/lib/field-text.js';
import { html } from '../../browser/lib/ui.js';
import { Thumb } from '../../browser/components/basic.js';

/** The values of own fields. @param {{ of?: import('../../browser/types').FieldEntry[] }} props */
export const Entries = ({ of }) =>
  of?.map(entry => html`
    <small key=${entry.key} class="entered" dir="auto">
      ${entryText(entry)}
    </small>
  `);

/** @param {{ of: import('../../browser/types').OrderLine, note: string, children: any }} props */
export const ItemLine = ({ of: { name, picture, field_entries }, note, children }) => html`
  <div class="line item-line" data-gap="l">
    <${Thumb} of=${picture} name=${name} />
    <span class="two-lines">
      <b class="strong">${name}</b>
      <${Entries} of=${field_entries} />
      <small class="faint">${note}</small>
    </span>
    <span class="end">${children}</span>
  </div>
`;

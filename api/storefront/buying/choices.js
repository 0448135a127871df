// A choice of one address, shipping method or payment method.

import { Icon } from '../../browser/components/basic.js';
import { html } from '../../browser/lib/ui.js';

/** @param {{ name: string, value: string, onInput: (id: string) => void, options: { id: string, icon: string, title: string, note?: string }[] }} props */
export const Choices = ({ name, value, onInput, options }) => html`
  <div class="choices">
    ${options.map(({ id, icon, title, note }) => html`
      <label key=${id}>
        <input type="radio" name=${name} checked=${id === value} onChange=${() => onInput(id)} />
        <${Icon} name=${icon} />
        <span>
          <b>${title}</b>
          <small>${note}</small>
        </span>
      </label>
    `)}
  </div>
`;

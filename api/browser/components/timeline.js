// Events with their times. The storefront shows the tracking of parcels with it.

import { html } from '../lib/ui.js';
import { Icon, Time } from './basic.js';

/** @param {{ of: { icon: string, tone?: string, what: any, detail?: any, quote?: string, at: string, by?: string, end?: any }[] }} props */
export const Timeline = ({ of }) => html`
  <ol class="timeline">
    ${of.map((entry, at) => html`
      <li key=${at} data-tone=${entry.tone}>
        <span class="mark">
          <${Icon} name=${entry.icon} />
        </span>
        <div class="what">
          <b class="strong">${entry.what}</b>
          ${entry.by && html`<span class="faint"> · ${entry.by}</span>`}
          ${entry.detail && html`<div class="detail">${entry.detail}</div>`}
          ${entry.quote && html`<blockquote>${entry.quote}</blockquote>`}
        </div>
        <div class="when">
          <${Time} at=${entry.at} exact />
          ${entry.end}
        </div>
      </li>
    `)}
  </ol>
`;

// The shop's messages to a customer, and their language.

import { Badge } from '../../browser/components/basic.js';
import { Select } from '../../browser/components/fields.js';
import { time } from '../../browser/lib/format.js';
import { loadLanguages, shopLanguages, t } from '../../browser/lib/i18n.js';
import { html, signal, useEffect, useState } from '../../browser/lib/ui.js';
import { customer, get, send } from './api.js';
import { Failure, link, useAction } from './page.js';
import { Records } from './records.js';

export const unread = signal(0);

/** The account works without this number. */
export const countUnread = () =>
  get('/me/notifications/unread').then(
    reply => void (unread.value = reply.unread),
    () => {},
  );

/** @param {import('../../browser/types').InboxItem[]} messages */
function markRead(messages) {
  const indexes = messages.filter(one => !one.is_read).map(one => one.log_index);
  if (!indexes.length) return;
  send('POST', '/me/notifications/read', { through_index: Math.max(...indexes) }).then(countUnread, () => {});
}

/** @param {import('../../browser/types').InboxItem} message */
const row = ({ title, text, link: target, is_read, created_at }) => html`
  <a class="message" href=${target ? link(new URL(target, location.href).pathname) : undefined}>
    <b dir="auto">${title}</b>
    <span class="dim" dir="auto">
      ${text}
    </span>
    <small class="faint">${time(created_at, { dateStyle: 'medium', timeStyle: 'short' })}</small>
  </a>
  ${!is_read && html`<${Badge}>${t('Unread')}<//>`}
`;

/** @param {{ languages?: string }} props the offered languages, the shop's own first */
export function Messages({ languages = '' }) {
  const { problem, run } = useAction();
  const offered = languages.split(' ');
  const [names, setNames] = useState(shopLanguages);
  useEffect(() => void loadLanguages().then(() => setNames(shopLanguages)), []);
  const language = offered.includes(customer.value.language) ? customer.value.language : offered[0];
  const choose = (/** @type {string} */ next) =>
    run(async () => void (customer.value = await send('PATCH', '/me/profile', { language: next })));
  return html`
    ${offered.length > 1 && html`
      <div class="stack narrow">
        <${Select}
          label=${t('Language of e-mails and messages')}
          value=${language}
          options=${offered.map(code => [code, names[code] ?? code])}
          onInput=${choose}
        />
        <${Failure} of=${problem} />
      </div>
    `}
    <${Records} key=${language} path="/me/notifications" none=${t('You have no messages from the last 30 days.')} onPage=${markRead}>
      ${row}
    <//>
  `;
}

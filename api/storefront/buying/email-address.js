// The parts of an account that have its e-mail address verified or changed.

import { Text } from '../../browser/components/fields.js';
import { readableEmail } from '../../browser/lib/email.js';
import { t } from '../../browser/lib/i18n.js';
import { html, useState } from '../../browser/lib/ui.js';
import { customer, get, send } from './api.js';
import { useForm } from './form.js';
import { memory } from './memory.js';
import { Failure, Notice, useAction } from './page.js';

/** @param {string} email */
const sentText = email => t('We have sent a link to {email}. Open it within 24 hours.', { email: readableEmail(email) });

/** @param {{ of: import('./api.js').Problem | null }} props */
const MailFailure = ({ of }) =>
  of?.status === 429 ? html`
    <${Notice} tone="bad" text=${t('Too many attempts. Use a link that we have sent, or try again in 30 minutes.')} />
  ` : html`
    <${Failure} of=${of} />
  `;

export function Unverified() {
  const [isSent, setSent] = useState(false);
  const { isBusy, problem, on } = useAction();
  const { id, email, email_verified, shop_sends_mail } = customer.value;
  if (!email || email_verified || !shop_sends_mail) return null;
  if (isSent) return html`<${Notice} tone="good" text=${sentText(email)} />`;
  const isNew = memory.registered.get() === id;
  const reason = t('Confirm your e-mail address to see the orders that you placed as a guest.');
  return html`
    <${Notice} text=${isNew ? `${reason} ${sentText(email)}` : reason}>
      <button
        type="button"
        aria-busy=${isBusy}
        onClick=${on(() => send('POST', '/auth/verify-email', {}).then(() => setSent(true)))}>
        ${isNew ? t('Request a new link') : t('Send link')}
      </button>
    <//>
    <${MailFailure} of=${problem} />
  `;
}

export function EmailChange() {
  const form = useForm({});
  const { email, new_email, needs_password, shop_sends_mail } = customer.value;
  if (!shop_sends_mail) return null;
  const request = async () => {
    await send('POST', '/auth/customer/email', form.values);
    form.set({ email: '', current_password: '' });
    customer.value = await get('/me/profile');
  };
  return html`
    <form class="stack narrow" ...${form.submits(request)}>
      <${Text}
        label=${email ? t('New e-mail address') : t('E-mail')}
        type="email"
        autocomplete="email"
        required
        ...${form.field('email')}
      />
      ${!needs_password && html`
        <${Text}
          label=${t('Your password')}
          type="password"
          autocomplete="current-password"
          required
          ...${form.field('current_password')}
        />
      `}
      <${MailFailure} of=${form.problem} />
      ${new_email && html`<${Notice} text=${sentText(new_email)} />`}
      <div>
        <button class="btn" aria-busy=${form.isBusy}>
          ${email ? t('Change e-mail address') : t('Add e-mail address')}
        </button>
      </div>
    </form>
  `;
}

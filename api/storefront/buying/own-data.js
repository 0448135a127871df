// The part of an account in which a customer downloads or erases the personal data.

import { Text } from '../../browser/components/fields.js';
import { download } from '../../browser/lib/browser.js';
import { t } from '../../browser/lib/i18n.js';
import { html, useState } from '../../browser/lib/ui.js';
import { begin, customer, getFile, send } from './api.js';
import { useForm } from './form.js';
import { memory } from './memory.js';
import { Failure, Notice, useAction } from './page.js';

export const ERASED_HASH = '#erased';

export const Erased = () => html`<${Notice} tone="good" text=${t('Your account is closed, and your data is being erased.')} />`;

const save = async () => download(await getFile('/me/export'), 'personal-data.json');

export function OwnData() {
  const [isErasing, setErasing] = useState(false);
  const { isBusy, problem, on } = useAction();
  const { email, email_verified } = customer.value;
  return html`
    <section class="stack narrow">
      <h2>${t('Your data')}</h2>
      ${email && !email_verified && html`
        <p class="dim small">
          ${t('Orders that you placed as a guest are included only if you have confirmed your e-mail address.')}
        </p>
      `}
      <div class="line" data-wrap>
        <button class="btn" aria-busy=${isBusy} onClick=${on(save)}>
          ${t('Download my data')}
        </button>
        <button class="btn" aria-expanded=${isErasing} onClick=${() => setErasing(!isErasing)}>
          ${t('Delete my account')}
        </button>
      </div>
      <${Failure} of=${problem} />
      ${isErasing && html`<${Erase} />`}
    </section>
  `;
}

function Erase() {
  const form = useForm({});
  const erase = async () => {
    await send('POST', '/me/erase', form.values);
    begin(null);
    for (const slot of Object.values(memory)) slot.clear();
    location.replace(ERASED_HASH);
    window.scrollTo(0, 0);
    location.reload();
  };
  return html`
    <form class="stack" ...${form.submits(erase)}>
      <p>
        ${t(
          'We will erase your name, contact details, addresses and photos, also from your orders. You lose your coupons and points, and can no longer request a return here. Invoices and recent card orders are kept as long as required. This cannot be undone.',
        )}
      </p>
      ${!customer.value.needs_password && html`
        <${Text}
          label=${t('Confirm with your password')}
          type="password"
          autocomplete="current-password"
          required
          ...${form.field('current_password')}
        />
      `}
      <${Failure} of=${form.problem} />
      <div>
        <button class="btn" data-kind="danger" aria-busy=${form.isBusy}>
          ${t('Delete permanently')}
        </button>
      </div>
    </form>
  `;
}

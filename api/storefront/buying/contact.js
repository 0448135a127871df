// The contact form. What the visitor has typed stays until the shop has stored it.

import { Text } from '../../browser/components/fields.js';
import { t } from '../../browser/lib/i18n.js';
import { html, useLayoutEffect, useState } from '../../browser/lib/ui.js';
import { customer, resume, send } from './api.js';
import { useForm } from './form.js';
import { LegalLinks } from './legal.js';
import { memory } from './memory.js';
import { Failure, Loaded, Notice, link, starter } from './page.js';

/** Maximum length of a message. The field has no `maxlength`, which would cut a pasted text without a word. */
const CHARS_MAX = 5_000;

function ContactForm() {
  const known = { name: customer.value?.name, email: customer.value?.email };
  const { values, field, submits, isBusy, problem } = useForm({ ...known, ...memory.enquiry.get() });
  const [isSent, setSent] = useState(false);
  useLayoutEffect(() => (values.text && !isSent ? memory.enquiry.set(values) : memory.enquiry.clear()), [values, isSent]);
  const submit = async () => {
    await send('POST', '/enquiries', { name: values.name.trim(), email: values.email.trim(), text: values.text });
    setSent(true);
  };

  if (isSent)
    return html`
      <${Notice} tone="good" text=${t('We have received your message, and will reply to {email}.', { email: values.email })} />
      <p class="as-typed" dir="auto">
        ${values.text}
      </p>
      <a class="btn" href=${link('/')}>
        ${t('Continue shopping')}
      </a>
    `;

  const isRefused = ['RATE_LIMITED', 'LIMIT_EXCEEDED', 'NOT_FOUND'].includes(problem?.code ?? '');
  return html`
    <form class="stack" ...${submits(submit)}>
      <${Text} required maxlength=${100} autocomplete="name" label=${t('Name')} ...${field('name')} />
      <${Text} required type="email" autocomplete="email" label=${t('E-mail')} ...${field('email')} />
      <${Text}
        required
        lines=${7}
        label=${t('Your message')}
        help=${t('If it is about an order, include its number.')}
        ...${field('text', t('Use at most {max} characters', { max: CHARS_MAX }))}
      />
      ${isRefused ? html`
        <${Notice} tone="bad" text=${t('Your message was not sent. Try again later, or contact us in another way.')} />
      ` : html`
        <${Failure} of=${problem} />
      `}
      <${LegalLinks} />
      <button class="btn" data-kind="main" data-size="l" aria-busy=${isBusy}>
        ${t('Send message')}
      </button>
    </form>
  `;
}

const Contact = () => html`
  <div class="sections narrow entrance">
    <div class="stack">
      <h1 class="big">${t('Contact us')}</h1>
      <${Loaded} load=${() => resume().catch(() => {})}>${() => html`<${ContactForm} />`}<//>
    </div>
  </div>
`;

export const start = starter(Contact);

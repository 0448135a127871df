// "Tell me when it is back" on the page of a sold-out variant.

import { Text } from '../../browser/components/fields.js';
import { uuid } from '../../browser/lib/browser.js';
import { t } from '../../browser/lib/i18n.js';
import { html, useEffect, useState } from '../../browser/lib/ui.js';
import { calculate, customer, resume } from './api.js';
import { useForm } from './form.js';
import { Failure, Notice, starter, useAction } from './page.js';

/** @param {{ sku: string }} props */
function TellMe({ sku }) {
  // The browser cannot know whether the e-mail was sent since, so after a reload it offers both actions.
  const key = `agora.shop.awaited.${sku}`;
  const [token, setToken] = useState(localStorage.getItem(key));
  const [outcome, setOutcome] = useState('');
  const form = useForm({});
  const withdrawal = useAction();
  useEffect(() => {
    resume().then(
      () => customer.value && form.set({ email: customer.value.email }),
      () => {},
    );
  }, []);
  const request = async () => {
    const own = token ?? uuid();
    setOutcome('');
    // A request whose response is lost can be withdrawn too.
    localStorage.setItem(key, own);
    const answer = await calculate('/stock/requests', { sku_id: sku, email: form.values.email, token: own }).catch(problem => {
      if (problem.isTemporary) setToken(own);
      else if (!token) localStorage.removeItem(key);
      throw problem;
    });
    setToken(own);
    setOutcome(answer.needs_confirmation ? 'unconfirmed' : 'requested');
  };
  const withdraw = async () => {
    await calculate('/stock/requests/withdraw', { token });
    localStorage.removeItem(key);
    setToken(null);
    setOutcome('withdrawn');
  };
  /** @type {Record<string, string>} */
  const reasons = {
    INVALID_TRANSITION: t('It is available again. Reload the page to order it.'),
    LIMIT_EXCEEDED: t('This address has too many requests at the moment.'),
  };
  const reason = reasons[form.problem?.code ?? ''];
  return html`
    ${outcome === 'requested' ? html`
      <${Notice} tone="good" text=${t('We’ll write to {email} when it is back.', { email: form.values.email })} />
    ` : outcome === 'unconfirmed' ? html`
      <${Notice} text=${t('One more step: open the link in our e-mail to {email}.', { email: form.values.email })} />
    ` : html`
      <form class="stack" ...${form.submits(request)}>
        <${Text}
          label=${t('E-mail')}
          type="email"
          autocomplete="email"
          required
          help=${t('We write only about this request, and send no advertising.')}
          ...${form.field('email')}
        />
        ${reason ? html`<${Notice} tone="warn" text=${reason} />` : html`<${Failure} of=${form.problem} />`}
        ${outcome === 'withdrawn' && html`<${Notice} text=${t('Your request is withdrawn.')} />`}
        <button class="btn" data-kind="main" data-size="l" aria-busy=${form.isBusy}>
          ${t('Tell me when it is back')}
        </button>
      </form>
    `}
    <${Failure} of=${withdrawal.problem} />
    ${token && html`
      <button type="button" class="btn" data-kind="quiet" aria-busy=${withdrawal.isBusy} onClick=${withdrawal.on(withdraw)}>
        ${t('Withdraw my request')}
      </button>
    `}
  `;
}

export const start = starter(TellMe);

// What VIES or HMRC has said about the VAT id of an order's buyer.

import { send, useResource } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { may, mayInvoice } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Time } from '../../../browser/components/basic.js';
import { FormDialog } from '../../components/dialog-form.js';
import { useWrite } from '../../components/edit.js';
import { Text } from '../../../browser/components/fields.js';
import { Card, Pairs } from '../../components/page.js';

/** @param {string} [result] @param {string} [country] the issuer of the id */
export function vatResultText(result = '', country = '') {
  if (country === 'GB') return { VALID: t('Confirmed by HMRC'), INVALID: t('No British VAT number') }[result] ?? t('Not checked');

  const texts = { VALID: t('Confirmed by VIES'), INVALID: t('Not listed in VIES'), UNAVAILABLE: t('VIES has not answered') };
  return /** @type {Record<string, string>} */ (texts)[result] ?? t('Not checked');
}

/** @param {import('../../../browser/types').VatCheck} check */
function nextStep({ result, follow_up, country }) {
  if (follow_up === 'RETRY' && country === 'GB') return t('The buyer was charged VAT. The shop keeps asking HMRC for a day.');
  if (result === 'INVALID' && country === 'GB') return t('The buyer was charged VAT. Correct the number, or keep the tax.');
  if (result === 'UNAVAILABLE' && country === 'GB')
    return t('The buyer was charged VAT. Look the number up with “Check a UK VAT number” on GOV.UK, and confirm it by hand.');
  if (follow_up === 'RETRY') return t('The buyer was charged VAT. The shop keeps asking VIES for a week.');
  if (follow_up === 'NAME')
    return t(
      'This order has no VAT, but its VAT ID is registered under another name. Ask the register for that name, and compare.',
    );
  return result === 'VALID'
    ? t(
        'The buyer was charged VAT before the ID was confirmed. Once the order is paid, correct its tax and refund the difference.',
      )
    : t(
        'The buyer was charged VAT, and VIES has not confirmed the ID. Confirm it by hand if you have other evidence, or keep the tax.',
      );
}

/** @param {{ order: import('../../../browser/types').Order }} props */
export function VatCheck({ order }) {
  const { vat_check: check, details } = useResource(`/orders/${order.order_no}/billing`).data ?? {};
  const [answer, setAnswer] = useState(/** @type {any} */ (null));
  const [isDismissing, setDismissing] = useState(false);
  const [isConfirming, setConfirming] = useState(false);
  const { busy, problem, run } = useWrite();
  const issuer = details?.vat_id?.slice(0, 2).replace('EL', 'GR');
  const policy = useResource(!!issuer && may('settings:read') && '/config/tax').data?.policy;
  const home = useResource(!!policy && '/config/trade').data?.country;
  const isBritish = issuer === 'GB' && policy?.collects_in?.some((/** @type {{ place: string }} */ one) => one.place === 'GB');
  const isCheckable = !!home && issuer !== home && (isBritish || policy?.members?.includes(issuer));
  if (!check && !isCheckable) return null;

  const path = `/orders/${order.order_no}/vat-check`;
  const dismiss = () => send('POST', `${path}/dismiss`, {});
  // The job ends a follow-up only some seconds after the tax was removed.
  const isUntaxed = order.taxes?.some(one => ['K', 'AE'].includes(one.category));
  const isOpen = check?.follow_up === 'NAME' || (!!check?.follow_up && !isUntaxed);
  const facts = [
    check?.confirmed_by_hand
      ? [t('Confirmed by hand'), check.confirmed_by_hand]
      : [t('Result'), vatResultText(check?.result, check?.country)],
    [t('Time'), check && html`<${Time} at=${check.checked_at} />`],
    [t('Consultation number'), check?.consultation_number],
    [t('Answer just now'), answer && [vatResultText(answer.result, check?.country), answer.holder].filter(Boolean).join(' · ')],
  ];
  return html`
    <${Card} title=${t('VAT ID check')}>
      <div class="stack">
        ${isOpen && html`<p class="warn">${nextStep(check)}</p>`}
        <${Pairs} of=${facts.filter(([, value]) => value)} />
        ${problem && html`
          <p class="bad" role="alert">
            ${problem.message}
          </p>
        `}
        ${mayInvoice() && html`
          <div class="btn-row">
            <button
              type="button"
              class="btn"
              data-size="s"
              disabled=${busy}
              onClick=${() => run(() => send('POST', path, {}).then(setAnswer))}>
              ${(check?.country ?? issuer) === 'GB' ? t('Check again') : t('Ask VIES now')}
            </button>
            ${check?.result !== 'VALID' && may('payments:write') && html`
              <button type="button" class="btn" data-size="s" onClick=${() => setConfirming(true)}>
                ${t('Confirm by hand')}
              </button>
            `}
            ${check?.follow_up === 'NAME' ? html`
              <button type="button" class="btn" data-size="s" disabled=${busy} onClick=${() => run(dismiss)}>
                ${t('The ID is the buyer’s')}
              </button>
            ` : (
              isOpen && html`
                <button type="button" class="btn" data-size="s" onClick=${() => setDismissing(true)}>
                  ${t('Keep the tax')}
                </button>
              `
            )}
          </div>
        `}
      </div>
    <//>
    ${isConfirming && html`
      <${FormDialog}
        title=${t('Confirm by hand')}
        note=${t('Name your evidence, such as a letter of the tax office. If the ID was not valid, you may owe the VAT.')}
        required=${['confirmed_by_hand']}
        write=${(/** @type {object} */ values) => send('POST', path, values)}
        onClose=${() => setConfirming(false)}>
        ${(/** @type {import('../../components/form.js').Binder} */ field) => html`
          <${Text} ...${field('confirmed_by_hand', t('Evidence for the VAT ID'))} maxlength="200" />
        `}
      <//>
    `}
    ${isDismissing && html`
      <${FormDialog}
        title=${t('Keep the tax')}
        note=${t('The buyer gets an e-mail that the VAT is not refunded.')}
        verb=${t('Keep the tax')}
        write=${dismiss}
        onClose=${() => setDismissing(false)}
      />
    `}
  `;
}

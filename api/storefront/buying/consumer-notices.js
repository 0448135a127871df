// What a consumer must see before ordering: goods that cannot be returned, and the notice on the legal guarantee.

import { Check } from '../../browser/components/fields.js';
import { comma, t } from '../../browser/lib/i18n.js';
import { html, useState } from '../../browser/lib/ui.js';
import { changeCart } from './cart.js';
import { loadVariants, variantOf } from './line-name.js';
import { shopRules } from './shop-rules.js';

const { withdrawal, guarantee_picture: picture } = shopRules.consumer;

/** A personalised line is final also in a shop without rules on withdrawal. @param {{ sku_id: string, personalised?: boolean }} line */
const exceptionOf = line => (line.personalised ? 'CUSTOM_MADE' : withdrawal && variantOf(line)?.withdrawal_exception);

/** Tells a personalised line from a plain one of the same SKU. @param {{ name: string, personalised?: boolean }} line */
const nameOf = ({ name, personalised }) => (personalised ? t('{name} (personalised)', { name }) : name);

/** The right to withdraw from digital content ends only with the buyer's consent. @param {{ sku_id: string }} line */
function needsConsent(line) {
  const exception = withdrawal && variantOf(line)?.withdrawal_exception;
  return !!exception && (withdrawal.exceptions_need_confirmation || exception === 'DIGITAL_CONTENT');
}

/** Returns the notice, and `confirm`, which says whether the buyer may order. @param {any[]} lines */
export function useReturnExceptions(lines) {
  const [confirmed, setConfirmed] = useState('');
  const [wasMissed, setMissed] = useState(false);
  const namesOf = (/** @type {string[]} */ ...kinds) =>
    [...new Set(lines.filter(line => kinds.includes(exceptionOf(line))).map(nameOf))].join(comma());
  const excepted = namesOf('CUSTOM_MADE', 'PERISHABLE', 'PERIODICAL', 'OTHER');
  const sealed = namesOf('SEALED');
  const digital = namesOf('DIGITAL_CONTENT');
  const sentences = [
    excepted && t('No return without a reason: {names}.', { names: excepted }),
    sealed && t('No return without a reason once unsealed: {names}.', { names: sealed }),
    digital && t('Supplied at once, which ends your right of withdrawal: {names}.', { names: digital }),
  ];
  const text = sentences.filter(Boolean).join(' ');

  const toConfirm = () => [...new Set(lines.filter(needsConsent).map(line => line.sku_id))];
  const hasBox = toConfirm().length > 0;
  const isTicked = confirmed === toConfirm().join();
  const confirm = async () => {
    // An exception lapses without consent, so a request that was slow or has failed must not hide the box.
    if (withdrawal) await loadVariants(lines);
    const skus = toConfirm();
    if (!skus.length) return true;
    if (confirmed === skus.join()) return changeCart({ confirmed_exceptions: skus }).then(() => true);

    setMissed(true);
    document.getElementById('exceptions')?.focus();
    return false;
  };

  const fault = wasMissed && !isTicked ? t('Please tick this box to order.') : undefined;
  const box = html`
    <${Check}
      id="exceptions"
      label=${
        html`
          ${text} <b>${t('I understand and agree')}</b>
        `
      }
      fault=${fault}
      aria-invalid=${!!fault}
      value=${isTicked}
      onInput=${(/** @type {boolean} */ isOn) => setConfirmed(isOn ? toConfirm().join() : '')}
    />
  `;
  return { confirm, view: hasBox ? box : !!text && html`<p class="small dim">${text}</p>` };
}

export const GuaranteeNotice = () =>
  !!picture && html`
    <a href=${`/media/${picture}`} target="_blank">
      <img src=${`/media/${picture}/1200`} alt=${t('Your legal guarantee rights')} style=${{ width: '100%', maxWidth: '24rem' }} />
    </a>
  `;

// The form in which a buyer asks for a return, an exchange or a refund. Its figures are the server's dry run.

import { Thumb } from '../../browser/components/basic.js';
import { Amount, Select, Stepper, Text } from '../../browser/components/fields.js';
import { money } from '../../browser/lib/format.js';
import {
  caseKinds,
  caseRequest,
  giftBalanceOf,
  kindsFor,
  linesFor,
  lostLines,
  REASON_CHARS_MAX,
  replacementOf,
  replacementOptions,
  takesGiftAlone,
  unitsOf,
} from '../../browser/lib/fulfilment.js';
import { t } from '../../browser/lib/i18n.js';
import { html, useEffect, useState } from '../../browser/lib/ui.js';
import { calculate, send } from './api.js';
import { Choices } from './choices.js';
import { useForm } from './form.js';
import { Entries } from './line-name.js';
import { Failure } from './page.js';
import { usePhotos } from './photos.js';

/** @typedef {import('../../browser/lib/fulfilment.js').Case} Case */
/** @typedef {import('../../browser/lib/fulfilment.js').Returnable} Returnable */

/** Time without input after which the figures are calculated. */
const PAUSE_MS = 250;

/** @returns {Record<string, string>} */
const explanations = () => ({
  RETURN_REFUND: t('Send items back and get your money back'),
  EXCHANGE: t('Send items back for new ones or another variant'),
  REFUND_ONLY: t('Items are missing or never arrived'),
  CLAIM: t('Keep damaged items and get part of the price back'),
  UNSHIPPED: t('Get your money back for items not yet shipped'),
});

/** @param {object | false} request @param {string} [token] */
function usePreview(request, token) {
  const key = JSON.stringify(request);
  const [result, setResult] = useState(/** @type {{ key?: string, one?: Case, problem?: any }} */ ({}));
  useEffect(() => {
    if (!request) return;
    let isWanted = true;
    const show = (/** @type {object} */ outcome) => isWanted && setResult({ key, ...outcome });
    const timer = setTimeout(
      () =>
        calculate('/aftersales?dry_run=true', request, token).then(
          one => show({ one }),
          problem => show({ problem }),
        ),
      PAUSE_MS,
    );
    return () => {
      isWanted = false;
      clearTimeout(timer);
    };
  }, [key]);
  return result.key === key ? result : {};
}

/** Says why a refund differs from the value of its items. @param {Case} one */
export function giftNoteOf(one) {
  const balance = giftBalanceOf(one);
  const amount = money({ ...one.amount, amount: Math.abs(balance) });
  if (balance < 0)
    return t('{amount} is deducted for free items that your order no longer earns and that are not in this request.', { amount });
  return balance ? t('This includes {amount} that we had withheld for free items.', { amount }) : '';
}

/** @param {Case} one */
export function outlookOf(one) {
  const { type, amount, surcharge } = one;
  const parts = [
    amount.amount && t('If we approve, you get {amount} back.', { amount: money(amount) }),
    amount.amount && giftNoteOf(one),
    surcharge.amount && t('If we approve, you pay a difference of {amount}.', { amount: money(surcharge) }),
  ];
  const nothing =
    type === 'EXCHANGE'
      ? t('There is no price difference.')
      : t('You would get no money back: these items were free, or free items that you keep are charged instead.');
  return parts.filter(Boolean).join(' ') || nothing;
}

/** Returns the kind and the units that the form starts with. @param {Returnable} returnable @param {string[]} kinds @param {any} order */
function firstChoice(returnable, kinds, order) {
  const lost = linesFor(returnable, 'REFUND_ONLY')
    .map(({ line_id }) => [line_id, unitsOf(lostLines(order.parcels).filter(line => line.line_id === line_id))])
    .filter(([, quantity]) => quantity);
  if (lost.length && kinds.includes('REFUND_ONLY')) return { kind: 'REFUND_ONLY', units: Object.fromEntries(lost) };
  const [first, second] = returnable.lines;
  return { kind: kinds[0], units: second ? {} : { [first.line_id]: 1 } };
}

/** @param {{ order: any, returnable: Returnable, token?: string, onClose: () => void, onDone: () => Promise<void> }} props */
export function CaseRequest({ order, returnable, token, onClose, onDone }) {
  const kinds = kindsFor(returnable, order);
  const [choice, setChoice] = useState(
    /** @type {any} */ ({
      ...firstChoice(returnable, kinds, order),
      replacements: {},
      amount: { currency: order.totals.grand_total.currency },
    }),
  );
  const choose = (/** @type {object} */ some) => setChoice({ ...choice, ...some });
  const form = useForm({});
  const photos = usePhotos(returnable.order_no, token);
  const request = caseRequest(returnable, choice);
  const preview = usePreview(request, token);
  const submit = () =>
    send('POST', '/aftersales', { ...request, reason: form.values.reason.trim(), evidence: photos.hashes }, token).then(onDone);
  const isReady = (preview.one || preview.problem?.isTemporary) && !photos.isBusy;
  const missing = choice.kind === 'CLAIM' ? t('Choose the items and enter an amount.') : t('Choose at least one item.');
  return html`
    <form class="sections" ...${form.submits(submit)}>
      <fieldset>
        <legend>${t('What would you like to do?')}</legend>
        <${Choices}
          name="kind"
          value=${choice.kind}
          onInput=${(/** @type {string} */ kind) => choose({ kind })}
          options=${kinds.map(id => ({ id, ...caseKinds()[id], note: explanations()[id] }))}
        />
      </fieldset>
      <fieldset>
        <legend>${t('Which items?')}</legend>
        <ul class="records returned">
          ${linesFor(returnable, choice.kind).map(line => html`
            <${Line} key=${line.line_id} ...${{ line, returnable, choice, choose }} />
          `)}
        </ul>
      </fieldset>
      <fieldset class="stack">
        <legend>${t('Tell us more')}</legend>
        ${choice.kind === 'CLAIM' && html`
          <div class="narrow">
            <${Amount}
              label=${t('Amount that you ask for')}
              value=${choice.amount}
              onInput=${(/** @type {object} */ amount) => choose({ amount })}
            />
          </div>
        `}
        <${Text} required lines=${3} maxlength=${REASON_CHARS_MAX} label=${t('Reason')} ...${form.field('reason')} />
        ${choice.kind !== 'UNSHIPPED' && photos.field}
      </fieldset>
      <${Failure} of=${preview.problem ?? form.problem} />
      <div class="pay-now">
        <p class="strong" aria-live="polite">
          ${request ? preview.one && outlookOf(preview.one) : missing}
        </p>
        <div class="btn-row">
          <button type="button" class="btn" data-size="l" onClick=${onClose}>
            ${t('Back')}
          </button>
          <button class="btn" data-kind="main" data-size="l" disabled=${!isReady} aria-busy=${form.isBusy}>
            ${t('Send request')}
          </button>
        </div>
      </div>
    </form>
  `;
}

/** @param {{ line: ReturnType<typeof linesFor>[number], returnable: Returnable, choice: any, choose: (some: object) => void }} props */
function Line({ line, returnable, choice: { kind, units, replacements }, choose }) {
  const id = line.line_id;
  return html`
    <li>
      <${Thumb} of=${line.picture} name=${line.name} size="l" />
      <span class="two-lines">
        <b dir="auto">${line.name}</b>
        <${Entries} of=${line} />
        <small class="faint">
          ${line.gift
            ? takesGiftAlone(returnable, kind)
              ? t('Gift')
              : t('Gift: only together with other items')
            : `${line.max} × ${money(line.unit_value)}`}
        </small>
      </span>
      <${Stepper}
        eager
        label=${line.name}
        value=${Math.min(units[id] ?? 0, line.max)}
        max=${line.max}
        onInput=${(/** @type {number} */ n) => choose({ units: { ...units, [id]: n } })}
      />
      ${kind === 'EXCHANGE' && units[id] > 0 && html`
        <${Select}
          label=${t('Exchange for')}
          value=${replacementOf(line, replacements)}
          options=${replacementOptions(line)}
          onInput=${(/** @type {string} */ sku) => choose({ replacements: { ...replacements, [id]: sku } })}
        />
      `}
    </li>
  `;
}

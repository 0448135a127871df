// The dialog of a step that decides the money of a case. Its figures and flags are the server's dry run, and the
// step is taken at that amount or not at all.

import { isTemporary, send } from '../../lib/api.js';
import { money } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { html } from '../../../browser/lib/ui.js';
import { useQuote } from '../../components/bill.js';
import { tidy, useWrite } from '../../components/edit.js';
import { useDraft } from '../../components/form.js';
import { ActionDialog } from '../../components/overlay.js';
import { Pairs } from '../../components/page.js';
import { flagBanner, giftRow, moneyOfCase } from './words.js';

/** @typedef {import('../../../browser/lib/fulfilment.js').Case} Case */

/** @param {{ id: string, step: import('./steps.js').Step, onClose: () => void }} props */
export function PayingDialog({ id, step, onClose }) {
  const { label, verb = label, note, done = t('Saved'), initial = {}, required = [], form, body, terms } = step;
  const path = `/aftersales/${id}/${step.path}`;
  const { busy, problem, run } = useWrite(onClose);
  const { values, field } = useDraft(initial, problem);
  // After an unknown outcome the request has to stay the same, so that it keeps its idempotency key.
  const rejection = problem && !isTemporary(problem) ? problem : null;
  const preview = /** @type {{ quote?: Case, error?: any, busy: boolean }} */ (
    /** @type {unknown} */ (useQuote(`${path}?dry_run=true`, terms?.(values) ?? {}, rejection))
  );
  const one = preview.quote;
  const write = () => {
    const filled = Object.entries(tidy(body?.(values) ?? values)).filter(([, value]) => value !== '');
    return send('POST', path, { ...Object.fromEntries(filled), expected_amount: one?.amount });
  };
  return html`
    <${ActionDialog}
      title=${label}
      verb=${one && step.path === 'refund' ? t('Refund {amount}', { amount: money(one.amount) }) : verb}
      ready=${!!one && !preview.busy && required.every(name => values[name])}
      problem=${problem ?? preview.error}
      ...${{ note, busy, onClose }}
      onRun=${() => run(write, done)}>
      ${form?.(field)}
      <div class="stack" data-gap="s" aria-live="polite" aria-busy=${preview.busy}>
        ${one && flagBanner(one)}
        ${one && html`<${Pairs} end of=${one.status === 'REQUESTED' ? moneyOfCase(one) : [giftRow(one), paidBack(one)]} />`}
      </div>
    <//>
  `;
}

/** @param {Case} one */
const paidBack = ({ amount }) => [t('The buyer gets back'), html`<b class="strong">${money(amount)}</b>`];

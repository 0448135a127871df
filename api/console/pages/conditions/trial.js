// Shows what a condition or an automation would have done to the orders of the last year.

import { calculate } from '../../lib/api.js';
import { clock, money, number } from '../../../browser/lib/format.js';
import { comma, t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { html, useEffect, useState } from '../../../browser/lib/ui.js';
import { Button } from '../../components/actions.js';
import { Meter, Pairs } from '../../components/page.js';
import { Reason } from '../../components/state.js';

/** @typedef {import('../../../browser/types').ConditionTrialResult} Result */
/** @typedef {(cursor: string | null, signal: AbortSignal) => Promise<{ body: Result }>} TrialPage */

const YEAR_MS = 365 * 86_400_000;
const EXAMPLES_MAX = 5;

/** @param {Result} earlier @param {Result} next @returns {Result} */
function added(earlier, next) {
  const sums = new Map();
  for (const { amount, currency } of [...earlier.revenue, ...next.revenue])
    sums.set(currency, (sums.get(currency) ?? 0) + amount);

  return {
    ...next,
    tried: earlier.tried + next.tried,
    matched: earlier.matched + next.matched,
    failures: earlier.failures + next.failures,
    revenue: [...sums].map(([currency, amount]) => ({ amount, currency })),
    examples: [...earlier.examples, ...next.examples].slice(0, EXAMPLES_MAX),
  };
}

/** @param {{ place: string, condition: string, mistake?: string }} props */
export function Trial({ place, condition, mistake }) {
  const request = { place, condition, created_gte: new Date(clock() - YEAR_MS).toISOString() };
  /** @type {TrialPage} */
  const readPage = (cursor, signal) => calculate('/conditions/try', { ...request, cursor }, signal);
  return html`<${PagedTrial} readPage=${readPage} mistake=${mistake} />`;
}

/** A `mistake` is shown instead of a result. @param {{ readPage: TrialPage, mistake?: string }} props */
export function PagedTrial({ readPage, mistake }) {
  const [result, setResult] = useState(/** @type {Result | null} */ (null));
  const [problem, setProblem] = useState(/** @type {unknown} */ (null));
  const [busy, setBusy] = useState(false);
  const [leaving] = useState(() => new AbortController());
  useEffect(() => () => leaving.abort(), []);

  const read = async () => {
    /** @param {string | null} cursor @returns {Promise<Result>} */
    const after = async cursor => (await readPage(cursor, leaving.signal)).body;

    let sum = await after(null);
    setResult(sum);
    while (sum.next_cursor) {
      sum = added(sum, await after(sum.next_cursor));
      setResult(sum);
    }
  };
  const start = async () => {
    if (mistake) return setProblem(new Error(mistake));

    setBusy(true);
    setProblem(null);
    await read().catch(setProblem);
    setBusy(false);
  };

  return html`
    <div>
      <${Button} icon="play" size="s" busy=${busy} onClick=${start}>
        ${t('Try on past orders')}
      <//>
    </div>
    ${busy && result && html`<${Meter} part=${result.progress_percent / 100} />`}
    <${Reason} of=${problem} />
    ${result && !problem && html`<${Findings} of=${result} />`}
  `;
}

/** @param {{ of: Result }} props */
function Findings({ of: { tried, matched, failures, revenue, examples, current_variables } }) {
  // Another tab keeps the unsaved form open.
  const links = examples.slice(0, EXAMPLES_MAX).map(one => html`
    <a href=${href(`/orders/${one.order_no}`)} target="_blank">
      ${one.short_no}
    </a>
  `);
  return html`
    <div class="stack" role="status">
      <${Pairs}
        of=${[
          [t('Orders in 12 months'), number(tried)],
          [t('Matching orders'), number(matched)],
          matched > 0 && [t('Their total'), revenue.map(one => money(one)).join(comma())],
          matched > 0 && [
            t('Latest matches'),
            html`<span class="line" data-wrap>
              ${links}
            </span>`,
          ],
          failures > 0 && [t('Could not be calculated'), number(failures)],
        ]}
      />
      ${current_variables.length > 0 && html`<p class="small dim">${t('Products and customers were read as they are today.')}</p>`}
    </div>
  `;
}

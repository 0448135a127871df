// How the units on hand follow from everything that has come in and gone out.

import { useResource } from '../../lib/api.js';
import { number } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { figureNames } from '../../lib/stock-control.js';
import { html } from '../../../browser/lib/ui.js';
import { Icon } from '../../../browser/components/basic.js';
import { Card, UnloadedCard } from '../../components/page.js';

const TERMS = /** @type {const} */ ([
  ['received', 1],
  ['adjusted', 1],
  ['shipped', -1],
  ['damaged', -1],
  ['in_transit', -1],
]);

/** @param {{ sku: import('../../../browser/types').Sku }} props */
export function Proof({ sku }) {
  const { data: proof, error } = useResource(`/skus/${sku.id}/proof`);
  if (!proof) return html`<${UnloadedCard} error=${error} />`;
  return html`
    <${Card}
      title=${t('Stock calculation')}
      end=${
        proof.conserved && html`
          <span class="good small line">
            <${Icon} name="shield-check" size="s" />
            ${t('adds up')}
          </span>
        `
      }>
      <dl class="sum small">
        ${TERMS.map(([name, sign]) => html`
          <dt>${figureNames()[name]}</dt>
          <dd>${number(sign * proof[name], { signDisplay: 'exceptZero' })}</dd>
        `)}
        <dt class="total">${t('On hand')}</dt>
        <dd class="total">${number(proof.on_hand)}</dd>
      </dl>
    <//>
  `;
}

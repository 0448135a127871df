// The field for a condition: rows to click together, or the expression itself.

import { useList, useResource } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { countries, placeName } from '../../../browser/lib/regions.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { paymentMethods } from '../../components/choices.js';
import { Parsed, Segments, Select, Text } from '../../../browser/components/fields.js';
import { Chips, Count, Minor, Optional, Rows } from '../../components/inputs.js';
import { Loading } from '../../components/state.js';
import { clausesFor, expressionOf, rowFault, rowsOf } from './clauses.js';
import { Trial } from './trial.js';

/** @typedef {import('../../components/form.js').Bound} Bound */
/** @typedef {import('./clauses.js').Row} Row */

/** @param {string} place @param {boolean} isNeeded */
export function useClauses(place, isNeeded) {
  const { data, error } = useResource(isNeeded && '/conditions/variables');
  /** @type {import('./clauses.js').Variable[]} */
  const variables = data?.data.filter((/** @type {any} */ one) => one.places.includes(place)) ?? [];
  return { variables, clauses: clausesFor(place, variables), isLoading: !data && !error };
}

/** The value is null without a condition. @param {Bound & { place: string, help?: any, currency?: string }} props */
export function ConditionEditor({ place, label, value, onInput, fault, help, currency }) {
  const [isWriting, setWriting] = useState(false);
  const { variables, clauses, isLoading } = useClauses(place, !!value || isWriting);
  if (value && !isWriting && isLoading) return html`<${Loading} rows=${2} />`;

  const mistake = rowFault(value, clauses);
  const clicked = rowsOf(value ?? '', clauses);
  const { rows = [], joiner = 'and' } = clicked ?? {};
  const inputOf = (/** @type {string} */ pattern) => clauses.find(([one]) => one === pattern)?.[2];
  const isEmpty = (/** @type {Row} */ row) => !!inputOf(row.pattern) && row.value === null;
  const setRows = (/** @type {Row[]} */ next) => onInput(expressionOf(next, joiner));
  // An automation is tried as a whole, and a category does not depend on orders.
  const canBeTried = !!value && !['AUTOMATION', 'CATEGORY'].includes(place) && may('orders:read') && !rows.some(isEmpty);

  /** @param {string} text */
  const write = text => {
    setWriting(true);
    onInput(text || null);
  };

  /** @param {number} at */
  const rowAt = at => {
    const row = rows[at];
    const input = inputOf(row.pattern);
    const choose = (/** @type {string} */ pattern) =>
      setRows(rows.with(at, { pattern, value: inputOf(pattern) === input ? row.value : null }));
    return html`
      <div class="clause">
        <${Select} unseen label=${t('Condition {n}', { n: at + 1 })} value=${row.pattern} options=${clauses} onInput=${choose} />
        ${input && html`
          <${RowValue}
            unseen
            ...${{ input, currency }}
            label=${t('Value {n}', { n: at + 1 })}
            value=${row.value}
            fault=${fault && isEmpty(row) ? t('Fill this in') : undefined}
            onInput=${(/** @type {unknown} */ next) => setRows(rows.with(at, { ...row, value: next }))}
          />
        `}
      </div>
    `;
  };

  return html`
    <div class="stack">
      ${clicked && !isWriting ? html`
        <${Rows}
          label=${label}
          help=${!!value && help}
          fault=${!mistake && fault}
          value=${rows}
          onInput=${setRows}
          add=${t('New condition')}
          blank=${{
            pattern: ['LINE_FIELD', 'CATEGORY'].includes(place) ? '$ in line.product.tags' : 'customer.is_new',
            value: null,
          }}>
          ${rowAt}
        <//>
        ${rows.length > 1 && html`
          <div>
            <${Segments}
              label=${t('Combination')}
              value=${joiner}
              options=${[
                ['and', t('All must be true')],
                ['or', t('One is enough')],
              ]}
              onInput=${(/** @type {string} */ next) => onInput(expressionOf(rows, next))}
            />
          </div>
        `}
      ` : html`
        <${Text} lines=${3} spellcheck=${false} autocapitalize="none" ...${{ label, value, fault, help }} onInput=${write} />
        <p class="small dim" translate="no">
          ${variables.map(one => one.name).join(' · ')}
        </p>
      `}
      ${value?.includes('customer.is_new') && html`
        <p class="small dim">
          ${place === 'CHECKOUT_RULE'
            ? t('Guests count as both new and returning buyers.')
            : place === 'AUTOMATION'
              ? t('A guest’s order meets this only for a hold.')
              : t('Buyers must sign in for this, because a guest’s earlier orders are private.')}
        </p>
      `}
      ${clicked && (!!value || isWriting) && html`
        <div>
          <button type="button" class="btn" data-kind="quiet" data-size="s" onClick=${() => setWriting(!isWriting)}>
            ${isWriting ? t('Choose from a list') : t('Write as an expression')}
          </button>
        </div>
      `}
      ${canBeTried && html`<${Trial} key=${value} place=${place} condition=${value} mistake=${mistake} />`}
    </div>
  `;
}

/** @param {Bound & { input: string | string[], currency?: string }} props */
function RowValue({ input, currency, ...field }) {
  /** @type {{ id: string, name: string }[]} */
  const categories = useList(input === 'category' && '/categories/tree').data?.data ?? [];
  if (input === 'amount') return html`<${Minor} currency=${currency} ...${field} />`;
  if (input === 'count') return html`<${Count} ...${field} />`;
  if (input === 'text')
    return html`
      <${Parsed}
        ...${field}
        show=${(/** @type {unknown} */ text) => String(text ?? '')}
        read=${(/** @type {string} */ text) => text.trim() || null}
      />
    `;
  if (input === 'method') {
    const options = Object.entries(paymentMethods()).map(([code, { name }]) => [code, name]);
    return html`<${Optional} ...${field} none=${t('Choose…')} options=${options} />`;
  }
  if (input !== 'countries') {
    const options = Array.isArray(input) ? input.map(one => [one, one]) : categories.map(one => [one.id, one.name]);
    return html`<${Optional} ...${field} none=${t('Choose…')} options=${options} />`;
  }

  const chosen = field.value ?? [];
  const add = (/** @type {string | null} */ code) => code && field.onInput([...new Set([...chosen, code])]);
  return html`
    <div class="field">
      <${Optional} ...${field} value=${null} none=${t('Choose…')} options=${countries()} onInput=${add} />
      <div class="line" data-wrap>
        <${Chips} value=${chosen} onInput=${field.onInput} name=${placeName} />
      </div>
    </div>
  `;
}

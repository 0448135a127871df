// The part of the sales that the reports of an analyst or of a key contain.

import { useList } from '../../lib/api.js';
import { colon, comma, t } from '../../../browser/lib/i18n.js';
import { isInUse } from '../../lib/places.js';
import { countries, listedCode, placeName, regionsOf } from '../../../browser/lib/regions.js';
import { may } from '../../lib/session.js';
import { html } from '../../../browser/lib/ui.js';
import { AgentField, useAgent } from '../../components/agents.js';
import { Check, Select } from '../../../browser/components/fields.js';
import { Chips, Group } from '../../components/inputs.js';

/** @typedef {import('../../../browser/types').ReportScope} ReportScope */

/** The API allows a key with a scope no other permissions. */
export const SCOPED_PERMISSIONS = ['reports:read', 'catalog:read', 'settings:read'];
/** Number of entries that a list of staff or keys names, of each kind. */
const NAMED_MAX = 5;

/** A scope without entries cannot be saved. @param {ReportScope | null} scope */
export const isComplete = scope => !scope || Object.keys(scope).length > 0;

function useCategories() {
  /** @type {{ id: string, name: string, depth: number }[] | undefined} */
  const tree = useList(may('catalog:read') && '/categories/tree').data?.data;
  /** @param {string} id */
  const name = id => (tree ? (tree.find(one => one.id === id)?.name ?? t('Deleted category')) : '…');
  return { tree: tree ?? [], name };
}

/** @param {{ id: string }} props */
const AgentName = ({ id }) => useAgent(id)?.name ?? id;

/** @param {{ id: string, onRemove: () => void }} props */
function AgentChip({ id, onRemove }) {
  const agent = useAgent(id);
  return html`<${Chips} value=${[id]} onInput=${onRemove} name=${() => agent?.name ?? id} />`;
}

/** @param {{ of: ReportScope }} props */
export function ScopeLine({ of: { category_ids = [], regions = [], agent_ids = [] } }) {
  const { name } = useCategories();
  /** @param {string[]} all @param {(one: string) => any} show */
  const some = (all, show) => [
    all.slice(0, NAMED_MAX).map((one, at) => [at > 0 && comma(), show(one)]),
    all.length > NAMED_MAX && ` +${all.length - NAMED_MAX}`,
  ];
  const parts = [
    category_ids.length && some(category_ids, name),
    regions.length && some(regions, placeName),
    agent_ids.length && some(agent_ids, id => html`<${AgentName} key=${id} id=${id} />`),
  ].filter(Boolean);
  return html`
    <small class="dim scope-line">${[t('Reports limited to'), colon(), parts.map((part, at) => [at > 0 && ' · ', part])]}</small>
  `;
}

/** @param {{ label: string, options: string[][], onPick: (value: string) => void }} props */
const Adder = ({ label, options, onPick }) =>
  options.length > 0 && html`<${Select} unseen label=${label} value="" options=${[['', label], ...options]} onInput=${onPick} />`;

/** @param {{ value: ReportScope, onInput: (next: ReportScope) => void, problem?: any }} props */
function Lists({ value, onInput, problem }) {
  const { tree, name } = useCategories();
  const [categories, regions, agents] = /** @type {const} */ (['category_ids', 'regions', 'agent_ids']).map(list => ({
    value: value[list] ?? [],
    /** The API rejects an empty list. @param {string[]} next */
    onInput: next =>
      onInput(Object.fromEntries(Object.entries({ ...value, [list]: [...new Set(next)] }).filter(([, all]) => all.length))),
    fault: problem?.at?.(`/report_scope/${list}`),
  }));
  const countryOf = (/** @type {string} */ code) => code.slice(0, 2);
  /** A country and its regions replace each other. @param {string} code */
  const addPlace = code =>
    regions.onInput([...regions.value.filter(one => one !== countryOf(code) && countryOf(one) !== code), code]);
  const narrower = [...new Set(regions.value.map(countryOf))]
    .flatMap(country => regionsOf(country))
    .filter(([code]) => !regions.value.map(listedCode).includes(code));
  /** @param {string[]} chosen @param {any} chips */
  const line = (chosen, chips) => html`
    <div class="line" data-wrap>
      ${chosen.length ? chips : html`<span class="dim">${t('All')}</span>`}
    </div>
  `;
  return html`
    <${Group} label=${t('Categories')} fault=${categories.fault}>
      ${line(categories.value, html`<${Chips} ...${categories} name=${name} />`)}
      <${Adder}
        label=${t('Add a category…')}
        options=${tree.map(one => [one.id, '\u2003'.repeat(one.depth - 1) + one.name])}
        onPick=${(/** @type {string} */ id) => categories.onInput([...categories.value, id])}
      />
    <//>
    <${Group} label=${t('Countries and regions')} fault=${regions.fault}>
      ${line(regions.value, html`<${Chips} ...${regions} name=${placeName} />`)}
      <${Adder} label=${t('Add a country…')} options=${countries()} onPick=${addPlace} />
      <${Adder} label=${t('Only certain regions…')} options=${narrower} onPick=${addPlace} />
    <//>
    ${(isInUse('AGENTS') || agents.value.length > 0) && html`
      <${Group} label=${t('Agents')} fault=${agents.fault}>
        ${line(
          agents.value,
          agents.value.map((id, at) => html`
            <${AgentChip} key=${id} id=${id} onRemove=${() => agents.onInput(agents.value.toSpliced(at, 1))} />
          `),
        )}
        ${may('agents:read') && html`
          <${AgentField}
            label=${t('Add an agent')}
            value=${null}
            onInput=${(/** @type {string} */ id) => agents.onInput([...agents.value, id])}
          />
        `}
      <//>
    `}
    <p class="small dim">
      ${t('Choose at least one entry. A sale must match each list that has entries. A category includes those below it.')}
    </p>
  `;
}

/** Its value is `null` for all sales. @param {{ value: ReportScope | null, onInput: (next: ReportScope | null) => void, help: string, problem?: any }} props */
export const ScopeField = ({ value, onInput, help, problem }) => html`
  <${Check}
    label=${t('Limit reports to a part of the sales')}
    help=${help}
    value=${!!value}
    onInput=${(/** @type {boolean} */ on) => onInput(on ? {} : null)}
  />
  ${value && html`<${Lists} ...${{ value, onInput, problem }} />`}
`;

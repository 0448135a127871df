// The frame of a report: its range, comparison and currency, its files, and its states.
//
//   const query = reportQuery();
//   const report = useResource('/reports/payments', query);
//   html`<${ReportFrame} title=… path="/reports/payments" query=${query} report=${report}>${data => html`…`}<//>`

import { get, useRefreshEvery } from '../../lib/api.js';
import { download } from '../../../browser/lib/browser.js';
import { today, zone } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { setQuery } from '../../../browser/lib/router.js';
import { session } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { AsOfChoice, pastText } from '../../components/as-of.js';
import { Icon } from '../../../browser/components/basic.js';
import { Segments, Select, Text } from '../../../browser/components/fields.js';
import { Item, Menu } from '../../components/menu.js';
import { Page, UnloadedCard } from '../../components/page.js';
import { Banner } from '../../components/state.js';
import { toast } from '../../../browser/components/toast.js';
import { ScopeLine } from '../staff/report-scope.js';
import { chosenComparison, chosenCurrency, chosenRange, comparisons, periodText, presets } from './range.js';

/** Interval between reads while a node prepares its reports, in ms. */
const BUILDING_MS = 2_000;

/** @param {string} icon @param {string} text */
const menuLabel = (icon, text) => html`
  <${Icon} name=${icon} size="s" />
  ${text}
  <${Icon} name="chevron-down" size="s" />
`;

/** @param {{ label: string, isChosen: boolean, onClick: () => void }} props */
const Option = ({ label, isChosen, onClick }) => html`
  <${Item} end=${isChosen && html`<${Icon} name="check" size="s" label=${t('Selected')} />`} onClick=${onClick}>
    ${label}
  <//>
`;

/** @param {{ close: () => void }} props */
function RangeChoice({ close }) {
  const range = chosenRange();
  const [from, setFrom] = useState(range.from);
  const [to, setTo] = useState(range.to);
  /** @param {Event} event */
  const apply = event => {
    event.preventDefault();
    const [first, last] = [from, to].sort();
    setQuery({ range: undefined, from: first, to: last, interval: undefined });
    close();
  };
  return html`
    <div class="report-presets">
      ${Object.entries(presets()).map(([id, [name]]) => html`
        <${Option}
          label=${name}
          isChosen=${id === range.id}
          onClick=${() => setQuery({ range: id, from: undefined, to: undefined, interval: undefined })}
        />
      `)}
    </div>
    <hr />
    <form class="pad" onSubmit=${apply}>
      <div class="report-presets">
        <${Text} type="date" label=${t('From')} min="1970-01-02" max=${today()} value=${from} onInput=${setFrom} />
        <${Text} type="date" label=${t('To')} max="9999-12-31" value=${to} onInput=${setTo} />
      </div>
      <p class="tiny faint">${t('Days begin at midnight in {zone}.', { zone: zone.value })}</p>
      <button class="btn" disabled=${!from || !to}>
        ${t('Apply')}
      </button>
    </form>
  `;
}

/** Downloads all rows of a report. @param {{ path: string, query: Record<string, any>, name?: string, label?: string }} props */
export function ReportExport({
  path,
  query,
  label = t('Export'),
  name = [path.split('/').at(-1), query.from, query.to].filter(Boolean).join('-'),
}) {
  /** @param {string} format */
  const run = async format => {
    try {
      download((await get(path, { ...query, format })).body, `${name}.${format}`);
    } catch (error) {
      toast(/** @type {any} */ (error).words ?? t('Can’t reach the server'), { isWarning: true });
    }
  };
  return html`
    <${Menu} label=${menuLabel('download', label)}>
      <${Item} onClick=${() => run('xlsx')}>Excel (XLSX)<//>
      <${Item} onClick=${() => run('csv')}>CSV<//>
    <//>
  `;
}

/** A choice that is kept in the address. @param {{ name: string, label: string, value: string, options: string[][] }} props */
export const Choice = ({ name, ...more }) => html`
  <${Select} unseen ...${more} onInput=${(/** @type {string} */ next) => setQuery({ [name]: next })} />
`;

function ScopeBanner() {
  const scope = session.value?.report_scope;
  const text = html`
    ${t('These figures cover only the part of the shop that you may see.')} ${scope && html`<${ScopeLine} of=${scope} />`}
  `;
  return html`<${Banner} text=${text} />`;
}

/** @typedef {ReturnType<typeof import('../../lib/api.js').useResource>} Report */

/** Shows what is to be known about a report, and its content once there is one. @param {{ report: Report, children: (data: any) => any }} props */
export function ReportBody({ report: { data, error, old }, children }) {
  const isBuilding = data?.building || error?.code === 'SYNCING';
  useRefreshEvery(isBuilding && BUILDING_MS);
  return html`
    ${isBuilding && html`
      <${Banner}
        tone="warn"
        text=${t('The shop’s history is still being read, so figures are incomplete. This page updates itself.')}
      />
    `}
    ${data?.events_lost && html`
      <${Banner} tone="warn" text=${t('Some old events are lost, so figures of their time may be incomplete.')} />
    `}
    ${data?.scoped && html`<${ScopeBanner} />`}
    ${data ? html`
      <div class="stack report" aria-busy=${old}>
        ${children(data)}
      </div>
    ` : html`
      <${UnloadedCard} error=${!isBuilding && error} rows=${9} />
    `}
  `;
}

/**
 * @param {{ title: string, path: string, query: Record<string, any>, report: Report, currencies?: string[], file?: Record<string, any> | false,
 *   without?: ('range' | 'compare' | 'as_of')[], note?: any, actions?: any, tools?: any, children: (data: any) => any }} props
 * `path` and `query` are those of the API, and `file` is the query of the export. `tools` follow the frame's own, less those in `without`.
 */
export function ReportFrame({
  title,
  path,
  query,
  report,
  currencies = [],
  file = query,
  without = [],
  note,
  actions,
  tools,
  children,
}) {
  const [compare, asOf, { data }] = [chosenComparison(), query.as_of, report];
  return html`
    <${Page}
      title=${title}
      note=${note ?? (data?.from ? periodText(data) : '\u00a0')}
      call=${{ path, query }}
      actions=${
        html`
          ${actions} ${file && html`<${ReportExport} path=${path} query=${file} />`}
        `
      }>
      <div class="btn-row report-tools">
        ${!without.includes('range') && html`
          <${Menu} title=${t('Period')} label=${menuLabel('calendar', chosenRange().name)}>
            ${(/** @type {() => void} */ close) => html`<${RangeChoice} close=${close} />`}
          <//>
        `}
        ${!without.includes('compare') && html`
          <${Menu} title=${t('Compare with')} label=${menuLabel('arrow-left-right', comparisons()[compare])}>
            ${Object.entries(comparisons()).map(([id, name]) => html`
              <${Option} label=${name} isChosen=${id === compare} onClick=${() => setQuery({ compare: id })} />
            `)}
          <//>
        `}
        ${!without.includes('as_of') && html`
          <${Menu} shape="square" title=${t('As of an earlier time')} label=${html`<${Icon} name="history" size="s" />`}>
            ${(/** @type {() => void} */ close) => html`
              <${AsOfChoice} onDone=${close} onPick=${(/** @type {string} */ as_of) => setQuery({ as_of })} />
            `}
          <//>
        `}
        ${currencies.length > 1 && html`
          <${Segments}
            label=${t('Currency')}
            value=${chosenCurrency(currencies)}
            options=${currencies.map(code => [code, code])}
            onInput=${(/** @type {string} */ currency) => setQuery({ currency })}
          />
        `}
        ${tools}
      </div>
      ${query.compare && query.from === today() && html`
        <p class="small dim">${t('Today isn’t over yet, but is compared with a whole day.')}</p>
      `}
      ${asOf && html`
        <${Banner}
          tone="warn"
          text=${t('This is the report as of {time}.', { time: pastText() })}
          detail=${t('Later sales, returns and imports are left out.')}>
          <button type="button" onClick=${() => setQuery({ as_of: undefined })}>
            ${t('Show the latest figures')}
          </button>
        <//>
      `}
      <${ReportBody} report=${report}>${children}<//>
    <//>
  `;
}

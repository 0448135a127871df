// Tables of US sales tax by ZIP code. A file is previewed before it replaces the rates of its states.

import { send, sendFile, useResource } from '../../lib/api.js';
import { time } from '../../../browser/lib/format.js';
import { comma, t } from '../../../browser/lib/i18n.js';
import { placeName } from '../../../browser/lib/regions.js';
import { taxRateText } from '../../lib/tax-reasons.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Tool } from '../../../browser/components/basic.js';
import { FormDialog } from '../../components/dialog-form.js';
import { DropFile } from '../../components/drop-file.js';
import { Check, Text } from '../../../browser/components/fields.js';
import { Pairs } from '../../components/page.js';
import { Banner, Fault } from '../../components/state.js';
import { FieldCard } from './frame.js';

/** @typedef {import('../../../browser/types').StateRates} StateRates */

const PATH = '/postcode-rates';

/** @param {StateRates} state */
const summary = ({ postcodes, rate_min_ppm, rate_max_ppm, imported_at }) =>
  [
    t('{n} ZIP code|{n} ZIP codes', { n: postcodes }),
    [...new Set([rate_min_ppm, rate_max_ppm])].map(taxRateText).join('–'),
    imported_at && time(imported_at, { day: 'numeric', month: 'short', year: 'numeric' }),
  ]
    .filter(Boolean)
    .join(' · ');

/** @returns {Record<string, string>} */
const remarkTexts = () => ({
  DUPLICATE: t('A ZIP code has several rates. The first is used.'),
  NO_POSTCODE: t('Rows without a ZIP code are left out.'),
  NO_RATE: t('Notes and totals are left out.'),
  OTHER_CLASS: t('Rates of other tax classes are left out.'),
  OTHER_COUNTRY: t('Rates of other countries are left out.'),
  PARTS_DIFFER: t('The parts do not fit the combined rate. Only the combined rate is used.'),
  WHOLE_STATE: t('A rate for a whole state counts only for the ZIP codes in this file.'),
});

/** @param {{ places: string[] }} props `places` are the shop's registrations. */
export function TaxTables({ places }) {
  const { data, error } = useResource(PATH);
  const [dialog, show] = useState(/** @type {any} */ (null));
  const [reading, setReading] = useState({ busy: false, fault: '' });
  const close = () => show(null);

  /** @type {StateRates[]} */
  const states = data?.data ?? [];
  const isUsed = (/** @type {StateRates} */ { region }) => places.includes(region) || places.includes('US');
  const unused = states.filter(state => !isUsed(state));
  /** @type {import('../../../browser/types').ProposedRegion[]} */
  const proposed = useResource('/setup/proposal', { country: 'US' }).data?.tax_regions ?? [];
  const needed = proposed.filter(one => one.has_local_taxes && places.includes(one.region)).map(one => one.region);
  const missing = needed.filter(place => data && !states.some(({ region }) => region === place));

  /** @param {File} file */
  const preview = async file => {
    setReading({ busy: true, fault: '' });
    try {
      const { body } = await sendFile(`${PATH}/import`, { dry_run: true }, file);
      show(html`<${Preview} file=${file} result=${body} onClose=${close} />`);
      setReading({ busy: false, fault: '' });
    } catch (fault) {
      setReading({ busy: false, fault: /** @type {any} */ (fault).words ?? t('Can’t reach the server') });
    }
  };

  /** @param {StateRates} state */
  const row = state => {
    const label = t('Remove {name}', { name: placeName(state.region) });
    const removal = html`
      <${FormDialog}
        danger
        title=${label}
        note=${t('New orders then get the state’s rate, without local taxes.')}
        verb=${t('Remove')}
        write=${() => send('DELETE', `${PATH}/${state.region}`)}
        onClose=${close}
      />
    `;
    return html`
      <div class="line" key=${state.region}>
        <span class="two-lines">
          <b class="strong">${placeName(state.region)}</b>
          <small class="faint">${summary(state)}</small>
        </span>
        <span class="end">
          <${Tool} kind="quiet" icon="trash-2" label=${label} onClick=${() => show(removal)} />
        </span>
      </div>
    `;
  };

  return html`
    <${FieldCard} title=${t('Rates by ZIP code')}>
      <p class="small dim">
        ${t('ZIP codes only approximate tax districts. Rates change often, so import a new table regularly.')}
      </p>
      ${error && html`<${Fault} error=${error} />`}
      ${missing.length > 0 && html`
        <${Banner}
          tone="warn"
          text=${t('Without a table, no local tax is charged in: {places}', { places: missing.map(placeName).join(comma()) })}
        />
      `}
      ${states.filter(isUsed).map(row)}
      ${unused.length > 0 && html`
        <details class="more">
          <summary>
            ${t('Unused without a registration: {n} state|Unused without a registration: {n} states', { n: unused.length })}
          </summary>
          <div class="stack">${unused.map(row)}</div>
        </details>
      `}
      ${states.length > 0 && html`<${Lookup} />`}
      <${DropFile}
        accept=".csv,.tsv,.txt,.xlsx,.zip"
        hint=${t('CSV or XLSX from Avalara or WooCommerce, or with the columns State, ZIP and Rate')}
        busy=${reading.busy}
        onPick=${preview}
      />
      ${reading.fault && html`
        <p class="bad" role="alert">
          ${reading.fault}
        </p>
      `}
      ${dialog}
    <//>
  `;
}

function Lookup() {
  const [code, setCode] = useState('');
  const isWhole = code.trim().length >= 5;
  const { data, old } = useResource(isWhole && PATH, { postal_code: code });
  /** @type {StateRates[] | undefined} */
  const found = isWhole && !old ? data?.data : undefined;
  const rates = found?.map(state => `${placeName(state.region)} · ${taxRateText(state.rate_max_ppm)}`).join(comma());
  return html`
    <${Text}
      label=${t('Look up a ZIP code')}
      inputmode="numeric"
      value=${code}
      onInput=${setCode}
      help=${found && (rates || t('It is in no table, so the state’s rate applies.'))}
    />
  `;
}

/** @param {{ file: File, result: import('../../../browser/types').PostcodeRateImport, onClose: () => void }} props */
const Preview = ({ file, result: { states, dropped, remarks }, onClose }) => html`
  <${FormDialog}
    title=${t('Rates by ZIP code')}
    note=${t('The rates apply at once. Existing orders keep their tax.')}
    verb=${t('Import')}
    initial=${{ merge: true }}
    write=${(/** @type {{ merge: boolean }} */ query) => sendFile(`${PATH}/import`, query, file)}
    onClose=${onClose}>
    ${(/** @type {import('../../components/form.js').Binder} */ field) => html`
      ${dropped > 0 && html`
        <${Check}
          ...${field('merge', t('Keep {n} ZIP code that the file lacks|Keep {n} ZIP codes that the file lacks', { n: dropped }))}
        />
      `}
      ${remarks.map(({ code, row, count }) => html`
        <${Banner}
          key=${code}
          tone="warn"
          text=${remarkTexts()[code]}
          detail=${t('{n} row: row {row}|{n} rows, from row {row}', { n: count, row })}
        />
      `)}
      <${Pairs} of=${states.map(state => [placeName(state.region), summary(state)])} />
    `}
  <//>
`;

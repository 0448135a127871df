// The redirects of the storefront, and their import from a file.

import { send, sendFile } from '../../lib/api.js';
import { fieldFault } from '../../lib/faults.js';
import { colon, t } from '../../../browser/lib/i18n.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Tool } from '../../../browser/components/basic.js';
import { FormDialog } from '../../components/dialog-form.js';
import { DropFile } from '../../components/drop-file.js';
import { useWrite } from '../../components/edit.js';
import { Export } from '../../components/export.js';
import { Select, Text } from '../../../browser/components/fields.js';
import { AddButton } from '../../components/inputs.js';
import { Card, Page } from '../../components/page.js';
import { Banner, Empty, Reason } from '../../components/state.js';
import { DataTable } from '../../components/table.js';

const PATH = '/redirects';
const PROBLEMS_SHOWN_MAX = 200;
const ENCODINGS = ['windows-1252', 'windows-1250', 'windows-1251', 'gb18030', 'big5', 'shift_jis', 'euc-kr', 'utf-8'];

/** @typedef {{ id?: string, version?: number, from?: string, to?: string }} Redirect */
/** @typedef {{ row: number, code: string, value: string, message: string }} RowProblem */
/** @typedef {{ created: number, changed: number, unchanged: number, ignored_columns: string[], problems: RowProblem[], missing_pages: RowProblem[] }} Result */

export default function Redirects() {
  const [editing, setEditing] = useState(/** @type {Redirect | null} */ (null));
  const [removing, setRemoving] = useState(/** @type {Redirect | null} */ (null));
  const mayWrite = may('settings:write');
  const remove = (/** @type {Redirect} */ row) =>
    mayWrite && html`
      <${Tool} kind="quiet" icon="trash-2" label=${t('Delete {name}', { name: row.from })} onClick=${() => setRemoving(row)} />
    `;
  return html`
    <${Page} width="narrow" title=${t('Redirects')} call=${{ path: PATH }}>
      <div class="stack">
        <p class="small dim">
          ${t('A redirect applies where the shop has no page. Product and category links of Shopify and WooCommerce need none.')}
        </p>
        <div class="btn-row">
          ${mayWrite && html`<${AddButton} onClick=${() => setEditing({})}>${t('New redirect')}<//>`}
          <${Export} table="redirects" />
        </div>
        <${DataTable}
          id="redirects"
          label=${t('Redirects')}
          path=${PATH}
          count=${false}
          search=${t('Search addresses')}
          onOpen=${mayWrite ? setEditing : undefined}
          columns=${[
            {
              id: 'from',
              label: t('Old link'),
              cut: true,
              width: '45%',
              phone: 'title',
              cell: (/** @type {Redirect} */ row) => row.from,
            },
            {
              id: 'to',
              label: t('New link'),
              cut: true,
              width: '45%',
              phone: 'sub',
              cell: (/** @type {Redirect} */ row) => row.to,
            },
            { id: 'remove', label: t('Delete'), end: true, tight: true, phone: 'end', cell: remove },
          ]}
          empty=${html`<${Empty} icon="arrow-right" title=${t('No redirects yet')} />`}
        />
        ${mayWrite && html`<${Import} />`}
      </div>
      ${editing && html`<${Edit} old=${editing} onClose=${() => setEditing(null)} />`}
      ${removing && html`
        <${FormDialog}
          danger
          title=${t('Delete {name}?', { name: removing.from })}
          verb=${t('Delete')}
          done=${t('Deleted')}
          write=${() => send('DELETE', `${PATH}/${removing.id}`, undefined, { version: removing.version })}
          onClose=${() => setRemoving(null)}
        />
      `}
    <//>
  `;
}

/** @param {{ old: Redirect, onClose: () => void }} props */
function Edit({ old, onClose }) {
  const { id, version } = old;
  /** @param {Redirect} values */
  const write = ({ from, to }) => (id ? send('PATCH', `${PATH}/${id}`, { to }, { version }) : send('POST', PATH, { from, to }));
  return html`
    <${FormDialog}
      title=${id ? t('Edit redirect') : t('New redirect')}
      initial=${old}
      required=${['from', 'to']}
      ...${{ write, onClose }}>
      ${(/** @type {import('../../components/form.js').Binder} */ field) => html`
        <div class="stack">
          <${Text}
            autofocus=${!id}
            disabled=${!!id}
            autocapitalize="none"
            placeholder="/pages/tea"
            ...${field('from', t('Old link'))}
          />
          <${Text} autofocus=${!!id} autocapitalize="none" placeholder="/p/green-tea" ...${field('to', t('New link'))} />
        </div>
      `}
    <//>
  `;
}

/** @param {RowProblem} problem */
const reason = problem =>
  ({
    TOO_MANY_CELLS: t('This row has too many cells. Put addresses with commas in quotation marks.'),
    TEXT_DAMAGED: t('Some characters cannot be read. Choose another encoding.'),
    MISSING_PAGE: t('Imported, but the shop has no page at the new link.'),
    NOT_SAVED: t('This may not have been saved. Import the file again.'),
  })[problem.code] ?? fieldFault(problem);

/** Returns each encoding, labelled with the same part of the file. @param {File} file */
async function encodingOptions(file) {
  const bytes = new Uint8Array(await file.arrayBuffer());
  const first = bytes.findIndex(byte => byte > 127);
  const start = Math.max(first - 12, bytes.lastIndexOf(10, first) + 1);
  const sample = bytes.subarray(start, start + 48);
  return ENCODINGS.map(name => [name, `${name} (${new TextDecoder(name).decode(sample, { stream: true }).split('\n')[0]})`]);
}

function Import() {
  const [asked, setAsked] = useState(/** @type {{ file: File, options: string[][] } | null} */ (null));
  const [chosen, setChosen] = useState('');
  const [result, setResult] = useState(/** @type {Result | null} */ (null));
  const { busy, problem, run } = useWrite(() => {});
  /** @param {File} file @param {{ encoding?: string }} answers */
  const upload = (file, answers) => {
    setResult(null);
    run(async () => {
      try {
        setResult((await sendFile(`${PATH}/import`, answers, file)).body);
      } catch (refusal) {
        if (/** @type {any} */ (refusal).body?.errors?.[0]?.parameter !== 'encoding') throw refusal;
        setAsked({ file, options: await encodingOptions(file) });
      }
    });
  };
  /** @param {File} file */
  const pick = file => {
    setAsked(null);
    setChosen('');
    upload(file, {});
  };
  const hint = t('Shopify’s file of redirects, or two columns with the old and the new address. CSV or XLSX, up to 10,000 rows.');
  const fault = problem?.body?.errors?.[0];
  return html`
    <${Card} title=${t('Import redirects')}>
      <div class="stack">
        <${DropFile} accept=".csv,.tsv,.txt,.xlsx,.ndjson" hint=${hint} busy=${busy} onPick=${pick} />
        ${asked && html`
          <${Select}
            label=${t('Encoding')}
            help=${chosen ? '' : t('Please answer first')}
            value=${chosen}
            onInput=${setChosen}
            options=${[['', t('Choose…')], ...asked.options]}
          />
          <div class="btn-row">
            <button
              type="button"
              class="btn"
              disabled=${busy || !chosen}
              onClick=${() => upload(asked.file, { encoding: chosen })}>
              ${t('Import redirects')}
            </button>
          </div>
        `}
        ${fault ? html`<${Banner} tone="bad" text=${t('This file can’t be imported.')} detail=${fault.message} />` : html`<${Reason} of=${problem} />`}
        ${result && html`
          <${Banner}
            tone=${result.problems.length ? 'bad' : 'good'}
            text=${t('{created} new, {changed} changed, {unchanged} unchanged, {failed} not imported', {
              ...result,
              failed: result.problems.length,
            })}
            detail=${
              result.ignored_columns.length
                ? t('Unused columns: {names}', { names: result.ignored_columns.join(', ') })
                : undefined
            }
          />
          ${[...result.problems, ...result.missing_pages].slice(0, PROBLEMS_SHOWN_MAX).map(one => html`
            <div key=${one.row}>
              <p>
                ${t('Row')} ${one.row}
                ${colon()}
                ${reason(one)}
              </p>
              <span class="two-lines">
                <small class="faint">${one.value}</small>
              </span>
            </div>
          `)}
        `}
      </div>
    <//>
  `;
}

// Import of goods, customers, past orders or tracking numbers. The server reads the file and asks what it does not
// say; nothing is written until the person starts the import. It then continues on the server, so the
// page can be closed, and other people see it, too.

import { get, Problem, refresh, send, sendFile, useList, useRefreshEvery, useResource } from '../lib/api.js';
import { download } from '../../browser/lib/browser.js';
import { money, number } from '../../browser/lib/format.js';
import { t, translationOf } from '../../browser/lib/i18n.js';
import { useOpening } from '../lib/opening.js';
import { go, href, route } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { html, useState } from '../../browser/lib/ui.js';
import { Badge, Icon, Money, Time } from '../../browser/components/basic.js';
import { DropFile } from '../components/drop-file.js';
import { Check, Select } from '../../browser/components/fields.js';
import { Card, Figure, Meter, Page, UnloadedCard } from '../components/page.js';
import { Banner, Empty, Fault, Reason } from '../components/state.js';
import { DataTable } from '../components/table.js';
import { toast } from '../../browser/components/toast.js';
import { UndoButton, UndoProgress, undoStatus } from '../components/undo.js';
import { TableColumns } from './import-columns.js';
import { formatName } from './import-formats.js';
import { Issues, StoredIssues } from './import-problems.js';
import { recordCount, RecordFigures, RecordTable, recordWords } from './import-records.js';

/** @typedef {import('../../browser/types').ImportPreview} Preview */
/** @typedef {import('../../browser/types').Import} Import */

const SHOWN = 20;
/** Maximum number of ignored columns that are named without being asked for. */
const COLUMNS_UNFOLDED_MAX = 5;
/** Interval at which a running import is read, in ms. */
const INTERVAL = 1_000;

const isOpen = (/** @type {Import | undefined} */ one) => one?.status === 'WAITING' || one?.status === 'RUNNING';

/** Whether the person may write what a kind of file has, and so see its rows. @param {string} kind */
const mayImport = kind =>
  ({
    CUSTOMERS: may('customers:write'),
    ORDERS: may('customers:write') && may('orders:write'),
    GIFT_CARDS: may('customers:write') && may('wallets:write'),
    TRACKING: may('shipments:write'),
  })[kind] ?? may('catalog:write');

export default function ImportPage() {
  const { id } = route.value.query;
  return id ? html`<${Progress} key=${id} id=${id} />` : html`<${Start} />`;
}

/** What a status is called, with the tone and the shape of its badge. @param {{ of: Import }} props */
function Status({ of }) {
  const own = /** @type {Record<string, [string, string, any]>} */ ({
    WAITING: [t('Waiting'), '', 'wait'],
    RUNNING: [t('Running'), 'info', 'half'],
    COMPLETED: of.errors ? [t('Completed with errors'), 'warn', 'alert'] : [t('Completed'), 'good', 'full'],
    FAILED: [t('Failed'), 'bad', 'alert'],
    CANCELLED: [t('Cancelled'), '', 'stop'],
  })[of.status];
  const [label, tone, glyph] = of.undo ? undoStatus(of.undo) : own;
  return html`
    <${Badge} tone=${tone} glyph=${glyph}>
      ${label}
    <//>
  `;
}

/** A file that may not have a name. @param {Import} one */
const nameOf = one => one.file_name || formatName(one.format_name);

/** Returns the page that lists what a kind of file has. @param {string} [kind] @returns {[string, string] | undefined} */
function wayBack(kind) {
  if (!kind) return undefined;
  if (kind === 'TRACKING') return ['/orders', t('Orders')];
  const records = recordWords(kind);
  return records ? [records.path, records.name] : ['/products', t('Products')];
}

function Start() {
  const [file, setFile] = useState(/** @type {File | null} */ (null));
  const [answers, setAnswers] = useState(/** @type {Record<string, string>} */ ({}));
  const [preview, setPreview] = useState(/** @type {Preview | null} */ (null));
  const [problem, setProblem] = useState(/** @type {any} */ (null));
  const [busy, setBusy] = useState(false);
  const isTracking = route.value.query.mode === 'tracking';
  const maySend = ['PRODUCTS', 'CUSTOMERS', 'TRACKING'].some(mayImport);
  /** @type {Record<string, string>} */
  const hints = {
    TRACKING: t('A table with the order number, the carrier and the tracking number.'),
    GIFT_CARDS: t('A table with the code and the balance of each gift card. Only an owner can import it.'),
    REVIEWS: t('Reviews from Judge.me, Shopify Product Reviews or WooCommerce.'),
    PRODUCTS: t('Products from Shopify, WooCommerce and others, or any spreadsheet.'),
    CUSTOMERS: t('Customers and past orders from Shopify, WooCommerce and others, or any spreadsheet.'),
  };
  const kind = isTracking ? 'TRACKING' : route.value.query.kind;
  const hint =
    hints[kind === 'ORDERS' ? 'CUSTOMERS' : kind] ??
    t('Products, customers and past orders from Shopify, WooCommerce and others, or any spreadsheet.');

  /** @param {File} next @param {Record<string, string>} given */
  const read = async (next, given) => {
    setFile(next);
    setAnswers(given);
    setBusy(true);
    setProblem(null);
    try {
      setPreview((await sendFile('/imports/preview', { ...given, products: SHOWN }, next)).body);
    } catch (fault) {
      setPreview(null);
      setProblem(fault);
    } finally {
      setBusy(false);
    }
  };
  const restart = () => {
    setFile(null);
    setPreview(null);
    setProblem(null);
  };

  return html`
    <${Page}
      width="narrow"
      back=${wayBack(preview?.kind ?? kind)}
      title=${isTracking ? t('Import tracking numbers') : t('Import')}
      note=${file ? file.name : hint}
      call=${{ path: '/imports' }}
      actions=${
        file && html`
          <button type="button" class="btn" onClick=${restart}>
            ${t('Another file')}
          </button>
        `
      }>
      ${!maySend && !may('catalog:read') && html`
        <${Card}>
          <${Fault} error=${new Problem(403, { code: 'FORBIDDEN' })} />
        <//>
      `}
      ${maySend && !preview && html`
        <${Pick}
          busy=${busy}
          problem=${problem}
          onPick=${(/** @type {File} */ next) => read(next, isTracking ? { mode: 'tracking' } : {})}
        />
      `}
      ${file && preview && html`
        <${Contents}
          file=${file}
          preview=${preview}
          answers=${answers}
          busy=${busy}
          onAnswer=${(/** @type {object} */ some) => read(file, { ...answers, ...some })}
        />
      `}
      ${!preview && may('catalog:read') && html`<${Earlier} />`}
    <//>
  `;
}

/** The imports of everybody, newest first. */
function Earlier() {
  // Shows what others start while the page is open.
  return html`
    <${DataTable}
      id="imports"
      path="/imports"
      label=${t('Earlier imports')}
      count=${false}
      limit=${20}
      link=${(/** @type {Import} */ one) => href('/import', { id: one.id })}
      empty=${
        html`<${Empty} icon="file-text" title=${t('No imports yet')}>
          ${t('Their results will be listed here.')}
        <//>`
      }
      columns=${[
        { id: 'name', label: t('File'), phone: 'title', cut: true, cell: (/** @type {Import} */ one) => nameOf(one) },
        {
          id: 'status',
          label: t('Status'),
          phone: 'state',
          tight: true,
          cell: (/** @type {Import} */ one) => html`<${Status} of=${one} />`,
        },
        {
          id: 'done',
          label: t('Imported'),
          phone: 'sub',
          tight: true,
          end: true,
          cell: (/** @type {Import} */ one) => number(one.done - one.counts.failed),
        },
        {
          id: 'errors',
          label: t('Errors'),
          tight: true,
          end: true,
          cell: (/** @type {Import} */ one) => number(one.errors),
        },
        {
          id: 'at',
          label: t('Started'),
          phone: 'end',
          tight: true,
          cell: (/** @type {Import} */ one) => html`<${Time} at=${one.created_at} />`,
        },
      ]}
    />
  `;
}

/** One import, while it runs and afterwards. @param {{ id: string }} props */
function Progress({ id }) {
  const { data, error } = useResource(`/imports/${id}`);
  const { data: staff } = useList(may('staff:read') && '/staff');
  const [problem, setProblem] = useState(/** @type {any} */ (null));
  const one = /** @type {Import | undefined} */ (data);
  const open = isOpen(one);
  useRefreshEvery(open && INTERVAL);
  /** @param {() => Promise<void>} action */
  const attempt = async action => {
    setProblem(null);
    await action().catch(setProblem);
  };
  const cancel = () =>
    attempt(async () => {
      await send('POST', `/imports/${id}/cancel`, {});
      refresh();
    });
  const saveRows = () =>
    attempt(async () =>
      download((await get(`/imports/${id}/failed-rows`)).body, `${t('failed rows')} ${one && nameOf(one)}.csv`),
    );
  const records = one && recordWords(one.kind);
  // The steps of an import of products include its price lists and pictures.
  const isProducts = one?.kind === 'PRODUCTS';
  const counts = /** @type {Import['counts']} */ (isProducts ? one.results.products : one?.counts);
  const lists = isProducts ? one.results.prices.created + one.results.prices.changed : 0;
  const share = one?.total ? one.done / one.total : 1;
  /** @param {Import} of */
  const progress = ({ done, total, status }) => {
    if (!isProducts) return t('{done} of {all}', { done: number(done), all: number(total) });
    if (status !== 'COMPLETED') return number(share, { style: 'percent' });
    return t('{n} product|{n} products', { n: counts.created + counts.changed + counts.unchanged + counts.failed });
  };
  const seesRows = !!one && (!records || mayImport(one.kind));
  const person = staff?.data.find(
    (/** @type {import('../../browser/types').Staff} */ person) => person.id === one?.created_by,
  )?.name;

  return html`
    <${Page}
      width="narrow"
      back=${/** @type {[string, string]} */ ([records ? `/import?kind=${one.kind}` : '/import', t('Import')])}
      title=${one ? nameOf(one) : t('Import')}
      badge=${one && html`<${Status} of=${one} />`}
      note=${
        one && html`
          ${formatName(one.format_name)} · <${Time} at=${one.created_at} exact />
          ${person && ` · ${person}`}
        `
      }
      call=${{ path: `/imports/${id}` }}
      actions=${
        one && html`
          ${open && mayImport(one.kind) && html`
            <button type="button" class="btn" onClick=${cancel}>
              ${t('Cancel the import')}
            </button>
          `}
          ${!open && one.errors > 0 && seesRows && html`
            <button type="button" class="btn" onClick=${saveRows}>
              <${Icon} name="download" size="s" />
              ${t('Save failed rows')}
            </button>
          `}
          ${!open && mayImport(one.kind) && html`<${UndoButton} path=${`/imports/${id}`} job=${one} />`}
          ${!open && html`
            <a class="btn" href=${href(records?.path ?? (isOfStock(one) ? '/stock' : '/products'))}>
              ${records?.show ?? (isOfStock(one) ? t('Show stock') : t('Show products'))}
            </a>
          `}
        `
      }>
      <${Reason} of=${problem} />
      ${error ? html`<${UnloadedCard} error=${error} />` : !one && html`<${UnloadedCard} />`}
      ${one?.undo && seesRows && html`
        <section class="card card-body bare import-run" aria-live="polite">
          <${UndoProgress} path=${`/imports/${id}`} undo=${one.undo} />
          ${one.undo.status === 'COMPLETED' && mayImport(one.kind) && html`
            <div class="btn-row">
              <a
                class="btn"
                data-kind="main"
                href=${href('/import', one.kind === 'TRACKING' ? { mode: 'tracking' } : { kind: one.kind })}>
                ${t('Import the corrected file')}
              </a>
            </div>
          `}
        </section>
      `}
      ${one && html`
        <section class="card card-body bare import-run" aria-live="polite">
          <div class="line small">
            <b class="strong">${progress(one)}</b>
            <span class="dim">
              ${one.status === 'WAITING' ? t('Starts as soon as earlier imports have ended.') : duration(one)}
            </span>
          </div>
          <${Meter} part=${share} label=${t('Progress')} />
          ${open && html`<p class="small dim">${t('You can close this page. The import continues.')}</p>`}
          ${lists > 0 && html`<p class="small dim">${t('Also {n} price list|Also {n} price lists', { n: lists })}</p>`}
          <${Reason} of=${one.error && { words: one.error }} />
        </section>
        <div class="figures">
          <${Figure} name=${t('New')} value=${number(counts.created)} />
          <${Figure} name=${t('Changed')} value=${number(counts.changed)} />
          <${Figure} name=${t('Unchanged')} value=${number(counts.unchanged)} />
          <${Figure}
            name=${t('Errors')}
            value=${number(one.errors)}
            tone=${one.errors ? 'bad' : 'good'}
            note=${one.errors ? t('these rows are left out') : t('none')}
          />
        </div>
        ${!open && !one.undo && one.results.products.created > 0 && html`
          <${DraftsInShop} />
          <${NextStep} />
        `}
        ${one.errors + one.warnings > 0 && seesRows && html`
          <${StoredIssues} id=${id} count=${one.errors + one.warnings} decimal=${one.answers.decimal} isOpen=${open} />
        `}
      `}
    <//>
  `;
}

function NextStep() {
  const mode = useOpening()?.mode ?? 'OPEN';
  if (mode === 'OPEN' || !may('settings:write')) return null;
  return html`
    <${Banner} text=${t('The shop is closed to visitors')}>
      <a href=${href('/start')}>${t('Finish the setup')}</a>
    <//>
  `;
}

/** An import does not count its drafts, so this names all that the shop has. */
function DraftsInShop() {
  const n = useResource('/products', { status_in: 'DRAFT', limit: 1, count: 'estimated' }).data?.count?.value;
  const text = t('The shop has {n} draft, which buyers do not see.|The shop has {n} drafts, which buyers do not see.', { n });
  return (
    n > 0 && html`
      <${Banner} text=${`${text} ${t('Open a draft and choose “Publish”.')}`}>
        <a href=${href('/products', { status_in: 'DRAFT' })}>${t('Drafts')}</a>
      <//>
    `
  );
}

/** A preview has the status of the first products only. @param {{ preview: Preview }} props */
function DraftsInFile({ preview: { table, counts, products } }) {
  const lacksStatus = !!table && !table.columns.some(column => column.field === 'status');
  const n = lacksStatus ? counts.products : products.filter(product => product.status === 'DRAFT').length;
  const text =
    lacksStatus || products.length === counts.products
      ? t('The file has {n} draft, which buyers will not see.|The file has {n} drafts, which buyers will not see.', { n })
      : t('The first {all} products include drafts ({n}), which buyers will not see.', { n, all: products.length });
  const advice = lacksStatus
    ? t('To publish new products at once, add a column “Status” with the value “active”.')
    : t('Open a draft and choose “Publish”.');
  return n > 0 && html`<${Banner} text=${`${text} ${advice}`} />`;
}

/** How long an import has taken. @param {Import} one */
const duration = ({ took_ms: ms }) =>
  ms < 60_000
    ? t('{n} s', { n: Math.ceil(ms / 1_000) })
    : t('{min} min {s} s', { min: Math.floor(ms / 60_000), s: Math.round((ms % 60_000) / 1_000) });

/** @param {{ busy: boolean, problem: any, onPick: (file: File) => void }} props */
function Pick({ busy, problem, onPick }) {
  return html`
    <${Card}>
      <${DropFile}
        accept=".csv,.tsv,.txt,.xlsx,.xml,.ndjson,.jsonl,.zip,.gz"
        hint=${t('CSV, Excel or XML. Nothing is saved yet.')}
        ...${{ busy, onPick }}
      />
      <${Reason} of=${problem && { words: problem.body?.detail ?? problem.words }} />
    <//>
  `;
}

/** @param {{ file: File, preview: Preview, answers: Record<string, string>, busy: boolean, onAnswer: (some: object) => void }} props */
function Contents({ file, preview, answers, busy, onAnswer }) {
  const { counts, issues, prices, table } = preview;
  const questions = preview.questions.filter(({ id }) => id !== 'map' && id !== 'mode');
  const isWaiting = preview.questions.some(question => question.is_open);
  const ignored = preview.file.ignored_columns;
  const open = questions.filter(question => question.is_open);
  const isProducts = preview.kind === 'PRODUCTS';
  const isRecords = !!recordWords(preview.kind);
  const total = counts.products + counts.stock + (counts.prices || counts.price_lists) + recordCount(preview);
  return html`
    <div class="figures">
      ${isRecords ? html`
        <${RecordFigures} preview=${preview} />
      ` : isProducts ? html`
        <${Figure} name=${t('Products')} value=${number(counts.products)} note=${formatName(preview.format_name)} />
        <${Figure} name=${t('Variants')} value=${number(counts.variants)} note=${t('{n} row|{n} rows', { n: preview.file.rows })} />
      ` : html`
        <${Figure}
          name=${preview.kind === 'STOCK' ? t('Stock') : t('Price')}
          value=${number(preview.kind === 'STOCK' ? counts.stock : counts.prices)}
          note=${formatName(preview.format_name)}
        />
      `}
      <${Figure}
        name=${t('Errors')}
        value=${number(counts.errors)}
        tone=${counts.errors ? 'bad' : 'good'}
        note=${counts.errors ? t('these rows are left out') : t('none')}
      />
      <${Figure} name=${t('Warnings')} value=${number(counts.warnings)} note=${counts.warnings ? t('please check') : t('none')} />
    </div>

    ${table && html`<${TableColumns} table=${table} questions=${preview.questions} busy=${busy} onAnswer=${onAnswer} />`}
    ${!table && ignored.length > 0 && html`<${IgnoredColumns} names=${ignored} />`}

    ${questions.length > 0 && html`
      <${Card}
        title=${open.length ? t('Please answer first') : t('How the file is read')}
        note=${open.length ? t('the file does not say') : undefined}>
        <div class="grid-2">
          ${questions.map(question => html`
            <${Select}
              key=${question.id + marketOf(question)}
              label=${marketOf(question) ? `${t('Currency')} · ${marketOf(question)}` : say(question)}
              value=${question.is_open && (marketOf(question) || !answers[question.id]) ? '' : (question.answer ?? '')}
              disabled=${busy}
              help=${example(question.id, question.options.find(option => option.value === question.answer)?.preview)}
              onInput=${(/** @type {string} */ value) =>
                value && onAnswer({ [question.id]: answerTo(question, value, questions) })
              }
              options=${[
                ...(question.is_open ? [['', t('Choose…')]] : []),
                ...question.options.map(option => [
                  option.value,
                  option.preview ? `${answerText(option)} (${example(question.id, option.preview)})` : answerText(option),
                ]),
              ]}
            />
          `)}
        </div>
        ${prices && html`
          <p class="small dim">
            ${t('Prices from {lowest} to {highest}, most around {median}. Does that look right?', {
              lowest: money(prices.lowest),
              highest: money(prices.highest),
              median: money(prices.median),
            })}
          </p>
        `}
      <//>
    `}

    ${isProducts && html`<${DraftsInFile} preview=${preview} />`}
    <${Run} file=${file} preview=${preview} answers=${answers} total=${total} blocked=${busy || isWaiting || !total} />

    ${issues.length > 0 && html`
      <${Issues} issues=${issues} count=${issues.length + preview.issues_left_out} decimal=${preview.answers.decimal} />
    `}

    ${isRecords && html`<${RecordTable} preview=${preview} />`}
    ${preview.products.length > 0 && html`
      <${Card} title=${t('Preview')} note=${counts.products > SHOWN ? t('the first {n}', { n: SHOWN }) : undefined} flush>
        <div class="table-box">
          <table class="table as-cards">
            <thead>
              <tr>
                <th>${t('Product')}</th>
                <th class="end tight">${t('Variants')}</th>
                <th class="end tight">${t('On hand')}</th>
                <th class="end tight">${t('Price')}</th>
              </tr>
            </thead>
            <tbody>
              ${preview.products.map(product => html`
                <tr key=${product.row}>
                  <td data-phone="title" class="cut">
                    ${product.title}
                  </td>
                  <td data-phone="sub" class="end tight">
                    ${t('{n} variant|{n} variants', { n: product.variants.length })}
                  </td>
                  <td class="end tight">${onHand(product.variants)}</td>
                  <td data-phone="end" class="end tight">
                    ${product.variants[0]?.price ? html`<${Money} of=${product.variants[0].price} />` : '–'}
                  </td>
                </tr>
              `)}
            </tbody>
          </table>
        </div>
      <//>
    `}
    ${preview.stock.length > 0 && html`
      <${Levels}
        name=${t('On hand')}
        count=${counts.stock}
        rows=${preview.stock.map((row, at) => [
          at,
          [row.sku_code, row.location].filter(Boolean).join(' · '),
          number(row.quantity),
        ])}
      />
    `}
    ${preview.price_rows.length > 0 && html`
      <${Levels}
        name=${t('Price')}
        count=${counts.prices}
        rows=${preview.price_rows.map(row => [row.row, row.sku_code, priceChange(row)])}
      />
    `}
    ${preview.price_lists.length > 0 && html`
      <${Levels}
        title=${t('Price lists')}
        label=${t('Name')}
        name=${t('Prices')}
        count=${counts.price_lists}
        rows=${preview.price_lists.map((list, at) => [at, list.name, number(list.prices)])}
      />
    `}
    ${!total && !isWaiting && html`
      <${Card}>
        <${Empty} icon="file-text" title=${t('Nothing to import in this file')}>
          ${t('See the problems above.')}
        <//>
      <//>
    `}
  `;
}

/** @param {{ names: string[] }} props */
function IgnoredColumns({ names }) {
  const first = t('Columns that are not imported: {names}', { names: names.slice(0, COLUMNS_UNFOLDED_MAX).join(', ') });
  const rest = names.slice(COLUMNS_UNFOLDED_MAX);
  if (!rest.length) return html`<p class="small dim">${first}</p>`;
  return html`
    <details class="more">
      <summary>
        ${first} ${t('and {n} more', { n: rest.length })}
      </summary>
      <p class="small dim">${rest.join(', ')}</p>
    </details>
  `;
}

/** The units that a product arrives with. @param {import('../../browser/types').ImportedVariant[]} variants */
function onHand(variants) {
  const counted = variants.filter(one => one.is_tracked);
  if (variants.length && !counted.length) return t('Not counted');
  return number(counted.reduce((sum, one) => sum + (one.on_hand ?? 0), 0));
}

/** @param {import('../../browser/types').ImportedPrice} row */
const priceChange = ({ current_price: old, price }) =>
  old && money(old) !== money(price) ? `${money(old)} → ${money(price)}` : money(price);

/** The first changes of stock or prices. @param {{ title?: string, label?: string, name: string, count: number, rows: [row: number, code: string, value: string][] }} props */
const Levels = ({ title = t('Preview'), label = t('SKU'), name, count, rows }) => html`
  <${Card} title=${title} note=${count > SHOWN ? t('the first {n}', { n: SHOWN }) : undefined} flush>
    <div class="table-box">
      <table class="table as-cards">
        <thead>
          <tr>
            <th>${label}</th>
            <th class="end tight">${name}</th>
          </tr>
        </thead>
        <tbody>
          ${rows.map(([row, code, value]) => html`
            <tr key=${row}>
              <td data-phone="title" class="cut">
                ${code}
              </td>
              <td data-phone="end" class="end tight">
                ${value}
              </td>
            </tr>
          `)}
        </tbody>
      </table>
    </div>
  <//>
`;

/** @typedef {import('../../browser/types').ImportQuestion} Question */

/** The name of the market that a question is about, or an empty text. @param {Question} question */
const marketOf = ({ id, options }) => (id === 'markets' ? options[0].label.replace(/: \w+$/, '') : '');

/** The questions about all markets share one parameter. @param {Question} question @param {string} value @param {Question[]} all */
function answerTo(question, value, all) {
  const others = all.filter(other => other !== question && other.id === question.id && !other.is_open);
  return [...others.map(other => other.answer), value].join(',');
}

/** @param {{ value: string, label: string }} option */
const answerText = ({ value, label }) =>
  ({
    unknown: t('Something else: hide it'),
    prior: t('The lowest price before the reduction'),
    recommended: t('The manufacturer’s recommended price'),
    comma: t('Comma, as in 9,90'),
    point: t('Point, as in 9.90'),
  })[value] ?? label;

/** A table of changes may have changed only prices. @param {import('../../browser/types').Import} job */
const isOfStock = ({ kind, results }) => kind === 'STOCK' && (results.stock.changed > 0 || !results.prices.changed);

/** Formats the amount at the end of a text, which the API writes with all its decimals. @param {string} text */
const withMoney = text =>
  text.replace(/(-?[\d.]+) ([A-Z]{3})$/, (_, amount, currency) => money({ amount: Number(amount.replace('.', '')), currency }));

/** Returns a preview such as "12.500 is 12.50 EUR" without its English words. @param {string} id @param {string} [preview] */
const example = (id, preview = '') =>
  ['currency', 'decimal', 'unit'].includes(id)
    ? withMoney(preview.replace(/ is not .*/, ' → ?').replace(/ is (rounded to )?/, ' → '))
    : preview;

/** The question in the language of the console. @param {import('../../browser/types').ImportQuestion} question */
const say = ({ id, text }) =>
  !translationOf('What the columns mean')
    ? text
    : ({
        currency: t('Currency'),
        markets: t('Currency'),
        encoding: t('Encoding'),
        decimal: t('Decimal separator'),
        unit: t('Unit of the prices'),
        dates: t('Order of day and month'),
        compare_at: t('Compare at'),
        map: t('What the columns mean'),
        mode: t('What the table does'),
      }[id] ?? text);

/** @param {{ file: File, preview: Preview, answers: Record<string, string>, total: number, blocked: boolean }} props */
function Run({ file, preview, answers, total, blocked }) {
  const [busy, setBusy] = useState(false);
  const [withPrices, setWithPrices] = useState(false);
  const [withPictures, setWithPictures] = useState(true);
  const [problem, setProblem] = useState(/** @type {any} */ (null));
  const start = async () => {
    setBusy(true);
    setProblem(null);
    try {
      const query = {
        ...answers,
        name: file.name,
        update_prices: withPrices,
        pictures: withPictures && preview.counts.images > 0,
      };
      const { body } = await sendFile('/imports', query, file);
      toast(t('The import has started.'));
      go('/import', { id: body.id });
    } catch (fault) {
      setProblem(fault);
      setBusy(false);
    }
  };
  const isProducts = preview.kind === 'PRODUCTS';
  const { plan, table } = preview;
  const records = recordWords(preview.kind, plan ? plan.created + plan.changed : total);
  const lacksCarrier = preview.kind === 'TRACKING' && total > 0 && !table?.columns.some(column => column.field === 'carrier');
  return html`
    <section class="card card-body bare import-run">
      ${isProducts && html`
        <${Check} label=${t('Also change the prices of products that exist already')} value=${withPrices} onInput=${setWithPrices} />
      `}
      ${preview.counts.images > 0 && html`
        <${Check}
          label=${
            preview.kind === 'REVIEWS'
              ? t('Download the photos of the reviews')
              : t('Download {n} picture for new products|Download {n} pictures for new products', { n: preview.counts.images })
          }
          help=${t('This takes longer, and begins after everything else.')}
          value=${withPictures}
          onInput=${setWithPictures}
        />
      `}
      ${lacksCarrier && html`
        <p class="small warn">
          ${t('No column is assigned to “Carrier”. New shipments become “Shop delivery”, and their parcels are not tracked.')}
        </p>
      `}
      ${records && html`<p class="small dim">${records.effect}</p>`}
      <${Reason} of=${problem} />
      <div class="btn-row">
        <button type="button" class="btn" data-kind="main" disabled=${blocked || busy} onClick=${start}>
          <${Icon} name=${busy ? 'loader-circle' : 'upload'} size="s" />
          ${isProducts
            ? t('Import {n} product|Import {n} products', { n: preview.counts.products })
            : (records?.start ?? t('Import {n} change|Import {n} changes', { n: total }))}
        </button>
        ${isProducts && !withPrices && html`
          <span class="small dim">${t('Repeating an import changes nothing: products that exist are left as they are.')}</span>
        `}
      </div>
    </section>
  `;
}

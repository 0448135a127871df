// The dialog that sends a request to this node.

import { Icon } from '../../browser/components/basic.js';
import { Dialog } from '../../browser/components/dialog.js';
import { Select, Text } from '../../browser/components/fields.js';
import { download, uuid } from '../../browser/lib/browser.js';
import { t } from '../../browser/lib/i18n.js';
import { html, signal, useEffect, useRef, useState } from '../../browser/lib/ui.js';
import { simplify } from './document.js';
import { exampleIds, realIds, withIds } from './ids.js';
import { home } from './reference.js';
import { requestOf } from './request.js';
import { Code, indentJson, Method, Path } from './text.js';

/** @typedef {import('./document.js').Operation} Operation */
/** @typedef {{ values: Record<string, string>, body: string, file?: File }} Draft */
/** @typedef {{ status: number, ms: number, headers: Headers, blob: Blob, text?: string }} Outcome */

/** Larger responses are offered as a file. */
const SHOWN_BYTES_MAX = 300_000;
/** Twice the longest `wait` of a request. */
const TIMEOUT_MS = 60_000;
const SHOWN_HEADERS = /^(x-(?!content|frame)|etag|location|retry-after|idempotent-|ratelimit-)/;

/** Only in memory, so it ends with the page. */
const bearerKey = signal('');
/**
 * What was entered for each operation. It outlives the dialog, because a write with an unknown outcome must be
 * repeated with its idempotency key.
 * @type {Map<string, Draft>}
 */
const drafts = new Map();

/** @param {Operation} operation @param {Draft} draft @returns {Promise<Outcome>} */
async function send(operation, { values, body, file }) {
  /** @param {string} place */
  const within = place =>
    Object.fromEntries(
      operation.parameters.filter(one => one.in === place && values[one.name]).map(({ name }) => [name, values[name]]),
    );
  const json = body.trim() ? body : undefined;
  const { url, headers } = requestOf(
    operation,
    { path: within('path'), query: within('query'), body: json, file: file?.name },
    home,
  );
  const key = bearerKey.value.trim().replace(/^Bearer\s+/i, '');
  const started = performance.now();
  const reply = await fetch(url, {
    method: operation.method,
    headers: { ...headers, ...within('header'), ...(key && { Authorization: `Bearer ${key}` }) },
    body: file ?? json,
    // Signing in or out here must not replace the session of the console or the storefront.
    credentials: 'omit',
    cache: 'no-store',
    signal: AbortSignal.timeout(TIMEOUT_MS),
  });
  const blob = await reply.blob();
  const isShown = /json|^text\//.test(blob.type) && blob.size <= SHOWN_BYTES_MAX;
  const text = isShown ? await blob.text() : undefined;
  return { status: reply.status, ms: Math.round(performance.now() - started), headers: reply.headers, blob, text };
}

/** Returns the first items of a list, or none if it cannot be read. @param {Operation} list @returns {Promise<any[]>} */
async function itemsOf(list) {
  try {
    const { blob } = await send(list, { values: { limit: '5' }, body: '' });
    return JSON.parse(await blob.text()).data ?? [];
  } catch {
    return [];
  }
}

/** @param {{ outcome: Outcome, name: string }} props */
function Result({ outcome: { status, ms, headers, blob, text }, name }) {
  const isJson = blob.type.includes('json');
  const fileName = /filename="(.+)"/.exec(headers.get('content-disposition') ?? '')?.[1] ?? name;
  const title = html`
    ${t('Response')} <b class=${status < 400 ? 'good' : 'bad'}>${status}</b> <span class="faint">${ms} ms</span>
  `;
  const shown =
    text === undefined ? t('{type}, {bytes} bytes', { type: blob.type, bytes: blob.size.toLocaleString('en') }) : text;
  return html`
    ${headers.has('idempotent-replayed') && html`
      <div class="banner">
        <${Icon} name="info" />
        <p>${t('This is the stored response. Nothing has happened a second time.')}</p>
      </div>
    `}
    <${Code} title=${title} code=${isJson && text ? indentJson(text) : shown} plain=${!isJson}>
      <button type="button" class="btn" data-size="s" onClick=${() => download(blob, fileName)}>
        <${Icon} name="download" size="s" />
        ${t('Save')}
      </button>
    <//>
    <dl class="pairs">
      ${[...headers]
        .filter(([header]) => SHOWN_HEADERS.test(header))
        .map(([header, value]) => html`
          <dt>${header}</dt>
          <dd class="mono">${value}</dd>
        `)}
    </dl>
  `;
}

/** @param {{ document: any, operations: Operation[], operation: Operation, example: import('./examples.js').Example, onClose: () => void }} props */
export function Trial({ document, operations, operation, example, onClose }) {
  /** @type {Draft} */
  const fresh = { values: { 'Idempotency-Key': uuid() }, body: example.body ? JSON.stringify(example.body, null, 2) : '' };
  const [draft, setDraft] = useState(drafts.get(operation.id) ?? fresh);
  drafts.set(operation.id, draft);
  const [state, setState] = useState(
    /** @type {{ isBusy?: boolean, outcome?: Outcome, failure?: string, missing?: string[], unlisted?: string }} */ ({}),
  );
  const result = useRef(/** @type {HTMLElement | null} */ (null));
  useEffect(() => {
    if (state.outcome || state.failure) result.current?.scrollIntoView({ block: 'start' });
  }, [state]);
  /** @param {string} name @param {string} value */
  const set = (name, value) => setDraft((/** @type {Draft} */ old) => ({ ...old, values: { ...old.values, [name]: value } }));

  const run = async () => {
    if (state.isBusy) return;
    const missing = operation.parameters.filter(one => one.required && !draft.values[one.name]).map(one => one.name);
    setState({ isBusy: !missing.length, missing });
    if (missing.length) return;
    setState(
      await send(operation, draft).then(
        outcome => ({ outcome }),
        error => ({ failure: error.message }),
      ),
    );
  };

  const invented = exampleIds(operation, example, draft);
  const fillIn = async () => {
    if (state.isBusy) return;
    setState({ isBusy: true });
    const real = await realIds(operations, invented, itemsOf);
    setDraft((/** @type {Draft} */ old) => ({ ...old, ...withIds(old, exampleIds(operation, example, old), real) }));
    // The old key may have the rejection of the example's ids as its outcome.
    if (real.size) set('Idempotency-Key', uuid());
    setState({
      unlisted: bearerKey.value.trim()
        ? t('This key finds none in a list of this shop. Enter them yourself.')
        : t('Finding them in this shop needs a key.'),
    });
  };

  /** @param {import('./document.js').Parameter} parameter */
  const input = ({ name, schema }) => {
    const { enum: choices, type, examples } = simplify(document, schema);
    /** @type {string[] | undefined} */
    const options = type === 'boolean' ? ['true', 'false'] : choices?.map(String);
    const fault = state.missing?.includes(name) ? t('This is required.') : undefined;
    const field = {
      label: name,
      value: draft.values[name] ?? '',
      fault,
      onInput: (/** @type {string} */ value) => set(name, value),
    };
    if (options) return html`<${Select} ...${field} options=${['', ...options].map(one => [one, one])} />`;
    const hint = example.path?.[name] ?? example.query?.[name] ?? examples?.[0];
    const text = html`<${Text} ...${field} placeholder=${hint} autocomplete="off" autocapitalize="off" spellcheck=${false} />`;
    if (name !== 'Idempotency-Key') return text;
    return html`
      <div class="with-button">
        ${text}
        <button type="button" class="btn" onClick=${() => set(name, uuid())}>
          <${Icon} name="refresh-cw" size="s" />
          ${t('New key')}
        </button>
        <p class="tiny faint">${t('Send again with the same key to see that it has no second effect.')}</p>
      </div>
    `;
  };
  const optional = operation.parameters.filter(one => !one.required && !one.deprecated);

  const footer = html`
    ${operation.method !== 'GET' && html`<span class="start small warn">${t('This is a real request to this shop.')}</span>`}
    <button type="button" class="btn" data-kind="main" aria-busy=${state.isBusy === true} onClick=${run}>
      <${Icon} name=${state.isBusy ? 'loader-circle' : 'play'} size="s" />
      ${t('Send')}
    </button>
  `;
  const note = html`
    <${Method} of=${operation.method} /> <${Path} of=${operation.path} />
  `;
  return html`
    <${Dialog} title=${operation.title} note=${note} size="l" onClose=${onClose} footer=${footer}>
      <div class="trial">
        <div class="stack">
          ${operation.keys.length > 0 && html`
            <${Text}
              label=${t('Key or token')}
              data-secret
              spellcheck=${false}
              autocapitalize="off"
              autocomplete="off"
              value=${bearerKey.value}
              onInput=${(/** @type {string} */ value) => (bearerKey.value = value)}
              help=${t('Sent only to this shop, and forgotten when you close or reload this page.')}
            />
          `}
          ${invented.length > 0 && html`
            <div class="banner" data-tone="warn" role="status">
              <${Icon} name="info" />
              <p>
                ${t('These ids are only examples: {names}.', { names: [...new Set(invented.map(one => one.name))].join(', ') })}${' '}
                ${state.unlisted}${' '}
                <button type="button" onClick=${fillIn}>
                  ${t('Use ids of this shop')}
                </button>
              </p>
            </div>
          `}
          ${operation.parameters.filter(one => one.required).map(input)}
          ${operation.takesFile && html`
            <label class="field">
              <span class="label">${t('File')}</span>
              <input type="file" onChange=${(/** @type {any} */ event) => setDraft({ ...draft, file: event.target.files[0] })} />
              <span class="help">${draft.file?.name}</span>
            </label>
          `}
          ${operation.body && !draft.file && html`
            <${Text}
              label=${t('Body')}
              lines=${Math.min(16, Math.max(3, fresh.body.split('\n').length))}
              spellcheck=${false}
              autocapitalize="off"
              value=${draft.body}
              onInput=${(/** @type {string} */ body) => setDraft({ ...draft, body })}
            />
          `}
          ${optional.length > 0 && html`
            <details>
              <summary>${t('Optional parameters')}</summary>
              <div class="grid-2">${optional.map(input)}</div>
            </details>
          `}
        </div>
        <div class="stack result" ref=${result} aria-live="polite">
          ${state.outcome && html`<${Result} outcome=${state.outcome} name=${operation.id} />`}
          ${state.failure && html`
            <div class="banner" data-tone="bad">
              <${Icon} name="circle-alert" />
              <p>
                ${t('No response: {reason}.', { reason: state.failure })}${' '}
                ${operation.isKeyed && t('The outcome is unknown. Repeat with the same key, on any node.')}
              </p>
            </div>
          `}
          ${!state.outcome && !state.failure && html`<p class="waiting">${t('The response appears here.')}</p>`}
        </div>
      </div>
    <//>
  `;
}

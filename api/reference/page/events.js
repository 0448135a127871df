// The event types, and the data of each. Their schemas are loaded when they are shown.

import { t } from '../../browser/lib/i18n.js';
import { html, useEffect, useState } from '../../browser/lib/ui.js';
import { Fields } from './fields.js';
import { load } from './reference.js';
import { Inline } from './text.js';

/** @typedef {{ type: string, version: number, aggregate: string, aliases: string[], bookkeeping: boolean }} EventType */

const TYPES = 'api/v2/schemas/events';

/** @param {string | undefined} path @returns {{ body?: any, error?: Error }} */
function useLoaded(path) {
  const [result, setResult] = useState({});
  useEffect(() => {
    if (!path) return;
    load(path).then(
      body => setResult({ body }),
      error => setResult({ error }),
    );
  }, [path]);
  return result;
}

/** @param {{ error?: Error }} props */
const Failure = ({ error }) =>
  error && html`
    <p class="bad" role="alert">
      ${error.message}
    </p>
  `;

/** @param {{ of: EventType }} props */
const Tags = ({ of }) => html`
  ${of.aliases.map(alias => html`
    <span class="tag">${t('alias {name}', { name: alias })}</span>
  `)}
  ${of.bookkeeping && html`<span class="tag">${t('not in *')}</span>`}
`;

export function EventTypesPage() {
  const { body, error } = useLoaded(TYPES);
  /** @type {EventType[]} */
  const types = body?.data ?? [];
  const subjects = [...new Set(types.map(one => one.type.split('.')[0]))];
  return html`
    <article class="stack resource">
      <h1>${t('Event types')}</h1>
      <p class="lead">
        <${Inline} of=${t('The change feed, webhooks and sockets have these events. Each type has a JSON Schema of its `data`.')} />
      </p>
      <${Failure} error=${error} />
      ${subjects.map(subject => html`
        <h2>
          <code>${subject}.*</code>
        </h2>
        <ul class="card">
          ${types
            .filter(one => one.type.startsWith(`${subject}.`))
            .map(one => html`
              <li>
                <a href=${`#/events/${one.type}`}>
                  <span class="line" data-wrap>
                    <code class="path">${one.type}</code>
                    <${Tags} of=${one} />
                  </span>
                </a>
              </li>
            `)}
        </ul>
      `)}
    </article>
  `;
}

/** @param {{ reference: import('./reference.js').Reference, name: string }} props */
export function EventTypePage({ reference: { document }, name }) {
  const types = useLoaded(TYPES);
  /** @type {EventType | undefined} */
  const found = types.body?.data.find((/** @type {EventType} */ one) => [one.type, ...one.aliases].includes(name));
  const path = found && `${TYPES}/${found.type}/${found.version}`;
  const { body, error } = useLoaded(path);
  // Its definitions can differ from the document's schemas of the same names.
  const schema = body && JSON.parse(JSON.stringify(body).replaceAll('#/$defs/', '#/components/schemas/'));
  return html`
    <article class="stack resource">
      <a href="#/events">${t('Event types')}</a>
      <h1 style=${{ overflowWrap: 'anywhere' }}>${found?.type ?? (types.body && t('This version of the API has no such page'))}</h1>
      <${Failure} error=${types.error ?? error} />
      ${found && schema && html`
        <p class="lead">
          <${Inline} of=${schema.description} />
        </p>
        <div class="line" data-wrap>
          <a class="btn" href=${path}>
            JSON Schema
          </a>
          <${Tags} of=${found} />
        </div>
        <h2>${t('Fields of {name}', { name: 'data' })}</h2>
        <${Fields} document=${{ components: { schemas: schema.$defs } }} schema=${schema} isReturned />
        <h2>${t('Fields of every event')}</h2>
        <${Fields} document=${document} schema=${document.components.schemas.Event} isReturned />
      `}
    </article>
  `;
}

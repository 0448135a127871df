// The page of one operation: what it takes and returns, beside an example.

import { Copy, Icon } from '../../browser/components/basic.js';
import { t } from '../../browser/lib/i18n.js';
import { html, signal, useMemo, useState } from '../../browser/lib/ui.js';
import { simplify } from './document.js';
import { adviceFor } from './errors.js';
import { Field, Fields } from './fields.js';
import { home } from './reference.js';
import { snippets } from './request.js';
import { Code, Inline, Method, Path } from './text.js';
import { Trial } from './trial.js';

/** @typedef {import('./document.js').Operation} Operation */
/** @typedef {import('./reference.js').Reference} Reference */

const language = signal('curl');

/** @param {{ operation: Operation }} props */
function Access({ operation: { isOpen, keys, permission } }) {
  /** @type {Record<string, string>} */
  const names = {
    shopKey: t('Shop key'),
    adminKey: t('Admin key'),
    accessToken: t('Token of a member of staff'),
    buyerToken: t('Token of a buyer'),
  };
  return html`
    <ul class="access" aria-label=${t('Who may call it')}>
      ${isOpen && html`
        <li data-or=${t('or')}>
          <${Icon} name="globe" size="s" />
          ${t('No key needed')}
        </li>
      `}
      ${permission && html`
        <li data-or=${t('or')}>
          <${Icon} name="shield-check" size="s" />
          ${t('Key with')} <code>${permission}</code>
        </li>
      `}
      ${keys.map(key => html`
        <li data-or=${t('or')}>
          <${Icon} name="key-round" size="s" />
          ${names[key] ?? key}
        </li>
      `)}
    </ul>
  `;
}

/** @param {{ document: any, title: string, parameters: import('./document.js').Parameter[] }} props */
const Parameters = ({ document, title, parameters }) =>
  parameters.length > 0 && html`
    <section>
      <h2>${title}</h2>
      <ul class="fields">
        ${parameters.map(one => html`
          <${Field} document=${document} ...${one} />
        `)}
      </ul>
    </section>
  `;

/** @param {{ document: any, operation: Operation }} props */
function Body({ document, operation: { body, needsBody, takesFile } }) {
  const hasFields = body && Object.keys(simplify(document, body).properties ?? {}).length > 0;
  if (!hasFields && !needsBody) return null;
  return html`
    <section>
      <h2>
        ${t('Body')} ${!needsBody && html`<small>${t('optional')}</small>`}
      </h2>
      ${takesFile && html`<p class="dim">${body ? t('The bytes of a file, or this JSON:') : t('The bytes of a file, unchanged.')}</p>`}
      ${hasFields ? html`<${Fields} document=${document} schema=${body} />` : body && html`<p class="dim">${t('An empty JSON object.')}</p>`}
    </section>
  `;
}

/** @param {{ operation: Operation, example: import('./examples.js').Example }} props */
function Samples({ operation, example }) {
  const { status, response, type, text } = example;
  const shown = response ? JSON.stringify(response, null, 2) : (text ?? t('(the bytes of the file)'));
  return html`
    <div class="samples">
      <${Code} title=${t('Request')} code=${snippets[language.value](operation, example, home)}>
        <span class="segments">
          ${Object.keys(snippets).map(name => html`
            <button type="button" aria-pressed=${name === language.value} onClick=${() => (language.value = name)}>
              ${name}
            </button>
          `)}
        </span>
      <//>
      <${Code}
        title=${
          html`
            ${t('Response')} <b class="good">${status}</b>
          `
        }
        code=${shown}
        plain=${!response}>
        <span class="tiny faint">${type}</span>
      <//>
    </div>
  `;
}

/** @param {{ reference: Reference, operation: Operation }} props */
export function OperationPage({ reference: { document, operations, resources, exampleOf }, operation }) {
  const [isTrying, setTrying] = useState(false);
  const example = useMemo(() => exampleOf(operation), [operation]);
  const within = (/** @type {string} */ place) => operation.parameters.filter(one => one.in === place);
  return html`
    <article class="operation">
      <header class="stack">
        <div>
          <a class="small" href=${`#/resources/${operation.tag}`}>
            ${t(resources.find(one => one.name === operation.tag)?.title ?? operation.tag)}
          </a>
          <h1>
            ${operation.title}${' '}
            ${operation.deprecated && html`
              <span class="badge" data-tone="warn">
                ${t('deprecated')}
              </span>
            `}
          </h1>
        </div>
        <p class="lead">
          <${Inline} of=${operation.text} />
        </p>
        <div class="address card">
          <${Method} of=${operation.method} />
          <${Path} of=${operation.path} />
          <${Copy} text=${home + operation.path.slice(1)} />
          <button type="button" class="btn" data-kind="main" onClick=${() => setTrying(true)}>
            <${Icon} name="play" size="s" />
            ${t('Try it')}
          </button>
        </div>
        <${Access} operation=${operation} />
      </header>
      <${Samples} operation=${operation} example=${example} />
      <div class="details">
        <${Parameters} document=${document} title=${t('Path parameters')} parameters=${within('path')} />
        <${Parameters} document=${document} title=${t('Query parameters')} parameters=${within('query')} />
        <${Body} document=${document} operation=${operation} />
        <${Parameters} document=${document} title=${t('Headers')} parameters=${within('header')} />
        ${operation.successes.map(({ status, text, schema, type }) => html`
          <section>
            <h2>
              ${t('Response')} <span class="good">${status}</span>${' '}
              <small>${schema ? simplify(document, schema).title : (type ?? example.type)}</small>
            </h2>
            ${text && html`
              <p class="dim">
                <${Inline} of=${text} />
              </p>
            `}
            ${schema && html`<${Fields} document=${document} schema=${schema} isReturned />`}
          </section>
        `)}
        <section>
          <h2>${t('Errors')}</h2>
          <ul class="fields">
            ${operation.failures.map(status => html`
              <li class="failure">
                <a href=${`#/errors/${status}`}>${status}</a>
                <span class="dim">
                  <${Inline} of=${adviceFor(status)} />
                </span>
              </li>
            `)}
          </ul>
        </section>
      </div>
      ${isTrying && html`
        <${Trial}
          document=${document}
          operations=${operations}
          operation=${operation}
          example=${example}
          onClose=${() => setTrying(false)}
        />
      `}
    </article>
  `;
}

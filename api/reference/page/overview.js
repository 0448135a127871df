// The first page, and the page of a resource.

import { Icon } from '../../browser/components/basic.js';
import { t } from '../../browser/lib/i18n.js';
import { html } from '../../browser/lib/ui.js';
import { home } from './reference.js';
import { snippets } from './request.js';
import { Code, Inline, Method, Path, Prose } from './text.js';

/** @typedef {import('./reference.js').Reference} Reference */

/** @param {{ reference: Reference }} props */
export function StartPage({ reference: { document, operations, subjects, exampleOf } }) {
  const [lead, ...rest] = document.info.description.split('\n\n');
  const first = operations.find(one => one.id === 'listProducts') ?? operations[0];
  return html`
    <article class="operation">
      <header class="stack">
        <h1>${t('API reference')}</h1>
        <p class="lead">
          <${Inline} of=${lead} />
        </p>
        <div class="btn-row">
          <a class="btn" data-kind="main" href="#/operations/placeOrder">
            ${t('Place an order')}
            <${Icon} name="arrow-right" size="s" />
          </a>
          <a class="btn" href="api/v2/openapi.json" download="agora-openapi.json">
            <${Icon} name="download" size="s" />
            openapi.json
          </a>
        </div>
      </header>
      <div class="samples">
        <${Code} title=${t('Base URL')} code=${`${home}api/v2`} plain />
        <${Code} title=${t('Your first request')} code=${snippets.curl(first, exampleOf(first), home)} />
      </div>
      <div class="details">
        <${Prose} of=${rest.join('\n\n')} />
      </div>
    </article>
    <div class="subjects">
      ${subjects.map(({ title, resources }) => html`
        <section class="card">
          <h2>${t(title)}</h2>
          <ul>
            ${resources.map(one => html`
              <li>
                <a href=${`#/resources/${one.name}`}>${t(one.title)}</a>
              </li>
            `)}
          </ul>
        </section>
      `)}
    </div>
  `;
}

/** @param {{ resource: import('./reference.js').Resource }} props */
export const ResourcePage = ({ resource }) => html`
  <article class="stack resource">
    <h1>${t(resource.title)}</h1>
    <p class="lead">
      <${Inline} of=${resource.text} />
    </p>
    <ul class="card">
      ${resource.operations.map(one => html`
        <li>
          <a href=${`#/operations/${one.id}`}>
            <span class="line" data-wrap>
              <b class="strong">${one.title}</b>
              ${one.deprecated && html`<span class="tag">${t('deprecated')}</span>`}
              <span class="line push">
                <${Method} of=${one.method} />
                <${Path} of=${one.path} />
              </span>
            </span>
            <span class="dim small">
              <${Inline} of=${one.text} />
            </span>
          </a>
        </li>
      `)}
    </ul>
  </article>
`;

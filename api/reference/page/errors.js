// The page of errors: their fields, what to do after each status, and all codes.

import { t } from '../../browser/lib/i18n.js';
import { html } from '../../browser/lib/ui.js';
import { Fields } from './fields.js';
import { Code, Inline } from './text.js';

/** Returns what a client does after an error, in Markdown. @param {number} status */
export function adviceFor(status) {
  /** @type {Record<number, string>} */
  const advice = {
    400: t('The request is invalid. `errors` lists everything that is wrong.'),
    401: t('The key or signature is missing, wrong or expired.'),
    403: t('The key is valid, but not for this request.'),
    404: t('Something that the request names does not exist.'),
    409: t('A rule of the shop forbids it. Change the request and use a new key, unless it is `retryable`.'),
    410: t('The cursor or position is too old. `details` says how to continue.'),
    412: t('Somebody else has changed it. Read it again, and use a new key.'),
    413: t('The body is too large.'),
    415: t('The body has the wrong media type or encoding.'),
    422: t('The idempotency key was used for another request.'),
    428: t('Send `If-Match` with the `ETag` of the version to change.'),
    500: t('A fault in the node. Repeat with the same key on another one.'),
    504: t('The outcome is unknown. Repeat with the same key, on any node.'),
  };
  const isPassing = status >= 500 || status === 408 || status === 429;
  return advice[status] ?? (isPassing ? t('Wait for `Retry-After`, then repeat with the same key.') : t('Correct the request.'));
}

/** @param {{ reference: import('./reference.js').Reference, marked?: string }} props */
export function ErrorsPage({ reference: { document, codes }, marked }) {
  const statuses = [...new Set(codes.map(one => one.status))].sort();
  const { schema, example } = document.components.responses.Refused.content['application/problem+json'];
  return html`
    <article class="operation">
      <header class="stack">
        <h1>${t('Errors')}</h1>
        <p class="lead">
          <${Inline}
            of=${t(
              'Every error is `application/problem+json`. Decide by `code`, which is never renamed or translated. `applied` says whether the request had an effect.',
            )}
          />
        </p>
      </header>
      <div class="samples">
        <${Code}
          title=${
            html`
              ${t('Response')} <b class="bad">${example.status}</b>
            `
          }
          code=${JSON.stringify(example, null, 2)}
        />
      </div>
      <div class="details">
        ${statuses.map(status => html`
          <section id=${status}>
            <h2>${status}</h2>
            <p class="dim">
              <${Inline} of=${adviceFor(status)} />
            </p>
            <ul class="fields">
              ${codes
                .filter(one => one.status === status)
                .map(({ code, title, retryable }) => html`
                  <li id=${code} class=${code === marked ? 'marked' : undefined}>
                    <div class="field-head">
                      <a href=${`#/errors/${code}`}>
                        <code class="strong">${code}</code>
                      </a>
                      ${retryable && html`<span class="tag">retryable</span>`}
                    </div>
                    <p class="dim">${title}</p>
                  </li>
                `)}
            </ul>
          </section>
        `)}
        <section>
          <h2>${t('Fields')}</h2>
          <${Fields} document=${document} schema=${schema} isReturned />
        </section>
      </div>
    </article>
  `;
}

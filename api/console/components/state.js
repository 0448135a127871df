// Empty, error and loading states, and notices about the connection and the age of the data.

import { heard, refresh } from '../lib/api.js';
import { t } from '../../browser/lib/i18n.js';
import { href } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { isTechnical } from '../lib/technical.js';
import { html } from '../../browser/lib/ui.js';
import { Icon } from '../../browser/components/basic.js';

/** Explains why there is no content and what to do next. @param {{ icon?: string, title: string, children?: any, action?: any }} props */
export const Empty = ({ icon = 'inbox', title, children, action }) => html`
  <div class="empty">
    <${Icon} name=${icon} />
    <h2>${title}</h2>
    ${children && html`<p>${children}</p>`}
    ${action && html`<div class="btn-row">${action}</div>`}
  </div>
`;

/** @param {{ error: import('../lib/api.js').Problem }} props */
export function Fault({ error }) {
  const known = /** @type {Record<string, [string, string, string]>} */ ({
    NO_QUORUM: [
      'wifi-off',
      t('Most nodes are unreachable'),
      t('Your data is safe. It can be read and changed again as soon as enough nodes are back.'),
    ],
    NO_LEADER: ['refresh-cw', t('The nodes are choosing a leader'), t('This usually takes about a second.')],
    FORBIDDEN: ['lock', t('You don’t have access to this page'), t('The shop owner can change this in Staff.')],
    NOT_FOUND: ['search', t('Nothing found at this address'), t('It may have been deleted.')],
  })[error.code ?? ''];
  const offline = !error.body && [
    'wifi-off',
    t('Can’t reach the server'),
    t('Check the connection. Another node may still be reachable at its own address.'),
  ];
  const [icon, title, text] = known || offline || ['circle-alert', t('Couldn’t load this'), error.words];
  // The same request would fail again.
  const isFinal = [400, 403, 404].includes(error.status);
  return html`
    <${Empty}
      icon=${icon}
      title=${title}
      action=${
        !isFinal && html`
          <button type="button" class="btn" onClick=${refresh}>
            <${Icon} name="refresh-cw" size="s" />
            ${t('Try again')}
          </button>
        `
      }>
      ${text}${' '}
      ${!isFinal && error.body?.trace_id && html`
        <span class="tiny faint mono">
          ${error.code} · ${error.body.trace_id}
        </span>
      `}
    <//>
  `;
}

/** `detail` is a second line, such as a provider's own message. @param {{ tone?: string, text: string, detail?: string, children?: any }} props */
export const Banner = ({ tone, text, detail, children }) => html`
  <div class="banner" data-tone=${tone} role=${tone === 'bad' ? 'alert' : undefined}>
    <${Icon} name=${tone === 'good' ? 'circle-check' : tone ? 'circle-alert' : 'info'} />
    <p>
      ${text}
      ${detail && html`<small class="pre">${detail}</small>`}
    </p>
    ${children}
  </div>
`;

export const MailSetupLink = () =>
  may('notifications:write') && html`
    <a class="nowrap" href=${href('/notifications/channels')}>
      ${t('Set up e-mail')}
    </a>
  `;

/** The reason why an action failed, next to its button. @param {{ of?: any }} props */
export const Reason = ({ of }) =>
  of && html`
    <${Banner} tone="bad" text=${of instanceof TypeError ? t('Can’t reach the server') : (of.words ?? of.message)}>
      ${of.code === 'MAIL_UNAVAILABLE' && html`<${MailSetupLink} />`}
    <//>
  `;

/** Placeholder for a line of text, so the layout does not shift when data arrives. @param {{ width?: number }} props */
export const Ghost = ({ width = 60 }) => html`<span class="ghost" style=${{ width: `${width}%` }} />`;

/** @param {{ rows?: number }} props */
export const Loading = ({ rows = 5 }) => html`
  <div class="stack card-body" role="status" aria-label=${t('Loading')}>
    ${Array.from({ length: rows }, (_, n) => html`
      <${Ghost} key=${n} width=${[92, 74, 83, 61, 78][n % 5]} />
    `)}
  </div>
`;

/** Shows at most one notice above the page: the most serious one. */
export function Notices() {
  const { offline, staleMs, node, leader } = heard.value;
  if (offline)
    return html`
      <div class="banner" data-tone="bad" role="alert">
        <${Icon} name="wifi-off" />
        <p>${t('Can’t reach the server. Your changes are kept and will be sent once the connection is back.')}</p>
      </div>
    `;
  if (staleMs > 5_000) {
    return html`
      <div class="banner" data-tone="warn">
        <${Icon} name="clock" />
        <p>
          ${t('This data is {n} s old.', { n: Math.round(staleMs / 1000) })}
          ${isTechnical() && ` ${t('Node {node} is catching up with node {leader}.', { node, leader })}`}
        </p>
        <button type="button" onClick=${refresh}>
          ${t('Get the latest data')}
        </button>
      </div>
    `;
  }
}

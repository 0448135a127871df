// The messages from the contact form. Staff reply with their own mail program.

import { send, useResource } from '../lib/api.js';
import { t } from '../../browser/lib/i18n.js';
import { href, route } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { html, useState } from '../../browser/lib/ui.js';
import { Badge, Time } from '../../browser/components/basic.js';
import { useWrite } from '../components/edit.js';
import { ActionDialog } from '../components/overlay.js';
import { Page, TabRow } from '../components/page.js';
import { Banner, Empty, Fault, Loading } from '../components/state.js';

/** @typedef {import('../../browser/types').Enquiry} Enquiry */

const PATH = '/enquiries';
/** Number of characters that a reply quotes. Mail programs reject long links. */
const QUOTED_CHARS_MAX = 180;

export default function Enquiries() {
  const { view, cursor } = route.value.query;
  const query = { open: view ? undefined : 1, cursor, limit: 50 };
  const { data, error } = useResource(PATH, query);
  const [doomed, setDoomed] = useState(/** @type {Enquiry[] | null} */ (null));
  /** @type {Enquiry[]} */
  const all = data?.data ?? [];

  return html`
    <${Page} width="narrow" title=${t('Enquiries')} call=${{ path: PATH, query }}>
      ${may('catalog:read') && html`<${FormSwitch} />`}
      <div class="card">
        <${TabRow} label=${t('Views')}>
          <a href=${href(PATH)} aria-current=${view ? undefined : 'page'}>
            ${t('To answer')}
          </a>
          <a href=${href(PATH, { view: 'all' })} aria-current=${view ? 'page' : undefined}>
            ${t('All')}
          </a>
        <//>
        ${error ? html`<${Fault} error=${error} />` : !data && html`<${Loading} rows=${4} />`}
        ${data && !error && !all.length && html`
          <${Empty} icon="inbox" title=${t('No enquiries')}>
            ${t('Messages from the contact form appear here.')}
          <//>
        `}
        ${all.map(one => html`
          <${Entry} key=${one.id} one=${one} onDelete=${() => setDoomed([one])} />
        `)}
        ${all.length > 1 && html`
          <div class="card-part btn-row">
            ${data.has_more && html`
              <a class="btn" href=${href(PATH, { view, cursor: data.next_cursor })}>
                ${t('Next')}
              </a>
            `}
            ${may('customers:write') && html`
              <button class="btn" data-kind="quiet" onClick=${() => setDoomed(all)}>
                ${t('Delete all on this page')}
              </button>
            `}
          </div>
        `}
      </div>
      ${doomed && html`<${Deletion} all=${doomed} onClose=${() => setDoomed(null)} />`}
    <//>
  `;
}

function FormSwitch() {
  const { data: look } = useResource('/config/look');
  const { problem, run } = useWrite();
  if (!look || look.contact.form) return null;

  const turnOn = () =>
    send('PUT', '/config/look', { ...look, contact: { ...look.contact, form: true } }, { version: look.version });
  return html`
    <${Banner} text=${t('Your shop has no contact form.')}>
      ${may('catalog:write') && html`
        <button type="button" onClick=${() => run(turnOn, t('Saved'))}>
          ${t('Turn on')}
        </button>
      `}
    <//>
    ${problem && html`<${Fault} error=${problem} />`}
  `;
}

/** @param {Enquiry} enquiry */
function replyLink({ email, text }) {
  const start = [...text].slice(0, QUOTED_CHARS_MAX).join('');
  const quoted = `${start}${start === text ? '' : '…'}`.replace(/^|\r?\n/g, '\r\n> ');
  const [to, subject, body] = [email, t('Your enquiry'), `\r\n${quoted}`].map(encodeURIComponent);
  return `mailto:${to.replace('%40', '@')}?subject=${subject}&body=${body}`;
}

/** @param {{ one: Enquiry, onDelete: () => void }} props */
function Entry({ one, onDelete }) {
  const { busy, problem, run } = useWrite();
  const toggle = () => send('POST', `${PATH}/${one.id}/${one.is_open ? 'close' : 'reopen'}`, {});
  const isMasked = one.email.includes('***');

  return html`
    <article class="card-part stack" data-gap="s" style=${{ overflowWrap: 'anywhere' }}>
      <div class="line" data-wrap>
        <b dir="auto">${one.name}</b>
        <span class="dim">${one.email}</span>
        ${!one.is_open && html`<${Badge} tone="good">${t('Done')}<//>`}
        <span class="end small dim">
          <${Time} at=${one.created_at} exact />
        </span>
      </div>
      <p dir="auto" style=${{ whiteSpace: 'pre-wrap' }}>
        ${one.text}
      </p>
      ${problem && html`<${Fault} error=${problem} />`}
      <div class="btn-row">
        ${!isMasked && html`
          <a class="btn" href=${replyLink(one)}>
            ${t('Reply by e-mail')}
          </a>
        `}
        ${may('customers:write') && html`
          <button class="btn" aria-busy=${busy} onClick=${() => run(toggle, t('Saved'))}>
            ${one.is_open ? t('Mark as done') : t('Reopen')}
          </button>
          <button class="btn" data-kind="quiet" onClick=${onDelete}>
            ${t('Delete')}
          </button>
        `}
      </div>
    </article>
  `;
}

/** @param {{ all: Enquiry[], onClose: () => void }} props */
function Deletion({ all, onClose }) {
  const { busy, problem, run } = useWrite(onClose);
  const [left, setLeft] = useState(all);
  const remove = async () => {
    for (const [at, { id, version }] of left.entries()) {
      await send('DELETE', `${PATH}/${id}`, undefined, { version });
      setLeft(left.slice(at + 1));
    }
  };

  return html`
    <${ActionDialog}
      title=${t('Delete {n} enquiry?|Delete {n} enquiries?', { n: all.length })}
      note=${t('This cannot be undone.')}
      verb=${t('Delete')}
      danger
      ready
      ...${{ busy, problem, onClose }}
      onRun=${() => run(remove, t('Deleted'))}
    />
  `;
}

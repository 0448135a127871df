// What staff tell buyers on the status page.

import { send, useList } from '../lib/api.js';
import { time } from '../../browser/lib/format.js';
import { shopLanguages, t } from '../../browser/lib/i18n.js';
import { may } from '../lib/session.js';
import { html, useState } from '../../browser/lib/ui.js';
import { ActionButtons, Button } from '../components/actions.js';
import { Badge } from '../../browser/components/basic.js';
import { FormDialog } from '../components/dialog-form.js';
import { Check, Text } from '../../browser/components/fields.js';
import { Card } from '../components/page.js';
import { confirmed } from './webhooks/receiver.js';

/** @typedef {import('../../browser/types').StatusUpdate} StatusUpdate */

const PATH = '/cluster/status-updates';
const SHOWN_MAX = 20;

const writing = () => (may('settings:write') ? 'settings:write' : 'cluster:write');

/** @param {{ before?: StatusUpdate, onClose: () => void }} props */
function UpdateDialog({ before, onClose }) {
  const translated = Object.keys(shopLanguages).map(tag => [tag, { title: '', text: '', ...before?.translations?.[tag] }]);
  const initial = {
    title: before?.title ?? '',
    text: before?.text ?? '',
    is_ongoing: before?.is_ongoing ?? true,
    translations: Object.fromEntries(translated),
  };
  /** @param {typeof initial} values */
  const write = values => {
    const given = Object.entries(values.translations).filter(
      ([tag, own]) => own.title || own.text || before?.translations?.[tag],
    );
    const translations = Object.fromEntries(
      given.map(([tag, own]) => [tag, { title: own.title || null, text: own.text || null }]),
    );
    const body = { ...values, translations };
    return before ? send('PATCH', `${PATH}/${before.id}`, body, { version: before.version }) : send('POST', PATH, body);
  };
  /** @param {import('../components/form.js').Binder} field */
  const fields = field => html`
    <${Text} maxlength="120" ...${field('title', t('Title'))} />
    <${Text} lines=${5} maxlength="4000" ...${field('text', t('Text'))} />
    <${Check}
      help=${t('Every page of the storefront shows the title until an update without this follows.')}
      ...${field('is_ongoing', t('The problem continues'))}
    />
    <details>
      <summary>${t('In other languages')}</summary>
      <div class="stack">
        ${Object.entries(shopLanguages).map(([tag, label]) => html`
          <${Text} lang=${tag} maxlength="120" ...${field(`translations/${tag}/title`, `${t('Title')} · ${label}`)} />
          <${Text} lang=${tag} lines=${3} maxlength="4000" ...${field(`translations/${tag}/text`, `${t('Text')} · ${label}`)} />
        `)}
      </div>
    </details>
  `;
  return html`
    <${FormDialog}
      title=${t('Status update')}
      required=${['title']}
      isGuarded
      verbOf=${() => (before ? t('Save') : t('Publish'))}
      ...${{ initial, write, onClose }}>
      ${fields}
    <//>
  `;
}

/** @param {{ update: StatusUpdate, isNewest: boolean, onEdit: () => void }} props */
function UpdateRow({ update, isNewest, onEdit }) {
  const remove = () => send('DELETE', `${PATH}/${update.id}`, undefined, { version: update.version });
  const removal = confirmed(t('Delete'), t('Buyers no longer see this update.'), remove);
  return html`
    <div class="line" data-wrap>
      <div>
        <b>${update.title}</b> ${isNewest && update.is_ongoing && html`<${Badge} tone="warn">${t('Ongoing')}<//>`}
        <p class="small dim">${time(update.created_at)}</p>
      </div>
      ${may(writing()) && html`
        <div class="end btn-row">
          <${Button} icon="pencil" onClick=${onEdit}>
            ${t('Edit')}
          <//>
          <${ActionButtons} of=${[{ path: 'delete', when: true, plain: true, icon: 'x', ...removal }]} needs=${writing()} />
        </div>
      `}
    </div>
  `;
}

export function StatusUpdates() {
  /** @type {StatusUpdate[]} */
  const updates = useList(PATH).data?.data.slice(0, SHOWN_MAX) ?? [];
  const [editing, edit] = useState(/** @type {{ before?: StatusUpdate } | null} */ (null));
  return html`
    <${Card} title=${t('Updates on the status page')}>
      <div class="stack">
        <p>${t('Tell buyers about a problem, and afterwards what happened. Whoever gets failure alerts gets each update too.')}</p>
        ${updates.map((update, at) => html`
          <${UpdateRow} key=${update.id} update=${update} isNewest=${at === 0} onEdit=${() => edit({ before: update })} />
        `)}
        ${may(writing()) && html`
          <div class="btn-row">
            <${Button} icon="plus" onClick=${() => edit({})}>
              ${t('Write an update')}
            <//>
          </div>
        `}
      </div>
      ${editing && html`<${UpdateDialog} before=${editing.before} onClose=${() => edit(null)} />`}
    <//>
  `;
}

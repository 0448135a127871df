// What staff have written down about a customer.

import { send, useList } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Time, Tool } from '../../../browser/components/basic.js';
import { FormDialog } from '../../components/dialog-form.js';
import { useWrite } from '../../components/edit.js';
import { Text } from '../../../browser/components/fields.js';
import { Card } from '../../components/page.js';
import { Reason } from '../../components/state.js';

/** @typedef {{ id: string, version: number, text: string, author: string, created_at: string }} Note */

/** @param {{ customer: import('../../../browser/types').Customer }} props */
export function Notes({ customer }) {
  const path = `/customers/${customer.id}/notes`;
  const { data, error } = useList(path);
  const [text, setText] = useState('');
  const [removing, remove] = useState(/** @type {Note | null} */ (null));
  const { busy, problem, run } = useWrite(() => setText(''));
  const mayAdd = may('customers:write') || may('aftersales:write');
  if (!mayAdd && !data?.data.length) return null;
  /** @param {Event} event */
  const add = event => {
    event.preventDefault();
    run(() => send('POST', path, { text: text.trim() }), t('Note added'));
  };
  return html`
    <${Card} flush title=${t('Notes')}>
      ${mayAdd && html`
        <form class="card-body stack" data-gap="s" onSubmit=${add}>
          <${Text}
            unseen
            lines=${2}
            label=${t('Add a note')}
            placeholder=${t('Only staff see this.')}
            value=${text}
            onInput=${setText}
          />
          <${Reason} of=${problem} />
          <div>
            <button class="btn" data-size="s" disabled=${busy || !text.trim()}>
              ${t('Add a note')}
            </button>
          </div>
        </form>
      `}
      <${Reason} of=${error} />
      ${data?.data.map((/** @type {Note} */ one) => html`
        <div class="card-part line" key=${one.id}>
          <div class="small">
            <p class="pre">${one.text}</p>
            <small class="faint">
              ${`${one.author || t('A program')} · `}
              <${Time} at=${one.created_at} exact />
            </small>
          </div>
          ${may('customers:write') && html`
            <span class="end">
              <${Tool} kind="quiet" icon="trash-2" label=${t('Delete note')} onClick=${() => remove(one)} />
            </span>
          `}
        </div>
      `)}
    <//>
    ${removing && html`
      <${FormDialog}
        danger
        title=${t('Delete note')}
        note=${t('The audit trail keeps it.')}
        verb=${t('Delete')}
        done=${t('Deleted')}
        write=${() => send('DELETE', `/customers/notes/${removing.id}`, undefined, { version: removing.version })}
        onClose=${() => remove(null)}
      />
    `}
  `;
}

// The card that sets when old events move from the nodes to the backup store.

import { send, useResource } from '../lib/api.js';
import { number, time } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { may } from '../lib/session.js';
import { html, useState } from '../../browser/lib/ui.js';
import { useWrite } from '../components/edit.js';
import { Text } from '../../browser/components/fields.js';
import { FormDialog } from '../components/dialog-form.js';
import { Card, Pairs, UnloadedCard } from '../components/page.js';
import { Banner } from '../components/state.js';
import { toast } from '../../browser/components/toast.js';

const PATH = '/cluster/feed-retention';

/** A number means days. The API can also set other units. @param {Record<string, string>} values */
const write = values => send('PUT', PATH, { keep: values.keep.trim().replace(/^\d+$/, '$&d') || null });

/** @typedef {import('../../browser/types').FeedGap} Gap */

const check = (body = {}) => send('POST', `${PATH}/check`, body, { retries: 0 });

/** @param {{ missing: Gap[], onClose: () => void }} props */
function LossDialog({ missing, onClose }) {
  const [{ from_index }, { through_index, through_time }] = [missing[0], missing[missing.length - 1]];
  return html`
    <${FormDialog}
      title=${t('Archived events are missing')}
      note=${t(
        'Copy them back to the backup store if you can. Otherwise accept the loss, so that erasures and reports continue without them. Sales and tax reports of their time can then drop, so download those first. This cannot be undone.',
      )}
      verb=${t('Accept the loss')}
      danger
      write=${() => check({ from_index, through_index, accept_loss_of: missing.length })}
      onClose=${onClose}>
      ${() => html`
        <${Pairs}
          end
          of=${[
            [t('Missing segments'), number(missing.length)],
            [t('Last lost event'), time(through_time)],
          ]}
        />
      `}
    <//>
  `;
}

export function FeedRetentionCard() {
  const { data, error } = useResource(PATH);
  const [editing, setEditing] = useState(false);
  const [missing, setMissing] = useState(/** @type {Gap[]} */ ([]));
  const checking = useWrite(() => {});
  const find = async () => {
    const found = (await check()).missing;
    setMissing(found);
    if (!found.length) toast(t('The check has found nothing missing.'));
  };
  if (error || !data) return html`<${UnloadedCard} error=${error} rows=${3} />`;
  const state = /** @type {import('../../browser/types').FeedRetention} */ (data);
  const days = state.keep?.replace(/d$/, '') ?? '';
  const megabytes = state.archived_bytes && Math.max(0.1, state.archived_bytes / 1e6);
  /** @type {Record<string, string>} */
  const consumers = { notifier: t('Messages'), invoicer: t('Invoices'), log_archive: t('Backups') };
  const statuses = {
    OFF: t('Events stay on the nodes'),
    CURRENT: t('Nothing is due'),
    MOVING: t('Moving old events'),
    WAITING: t('Waiting for: {name}', { name: consumers[state.waiting_for ?? ''] ?? state.waiting_for }),
    FAILING: t('Failed'),
  };
  return html`
    ${state.problem && html`<${Banner} tone="bad" text=${t('Old events are not being archived.')} detail=${state.problem} />`}
    ${checking.problem && html`<${Banner} tone="bad" text=${t('Failed')} detail=${checking.problem.body?.detail} />`}
    <${Card}
      title=${t('Archive of old events')}
      end=${
        may('cluster:write') && html`
          <button type="button" class="btn" data-size="s" onClick=${() => setEditing(true)}>
            ${t('Set retention')}
          </button>
        `
      }>
      <div class="stack">
        <${Pairs}
          end
          of=${[
            [t('Status'), statuses[state.status]],
            [t('Kept on the nodes'), Number(days) ? t('{n} day|{n} days', { n: Number(days) }) : days || '–'],
            [t('Archived up to'), state.archived_through_time ? time(state.archived_through_time) : '–'],
            [t('Size before compression'), `${number(megabytes, { maximumFractionDigits: 1 })} MB`],
            ...state.lost.slice(-1).map(gap => [t('Last lost event'), time(gap.through_time)]),
          ]}
        />
        ${may('cluster:write') && state.segments > 0 && html`
          <div>
            <button type="button" class="btn" data-size="s" disabled=${checking.busy} onClick=${() => checking.run(find)}>
              ${t('Check archive')}
            </button>
          </div>
        `}
      </div>
      ${missing.length > 0 && html`<${LossDialog} missing=${missing} onClose=${() => setMissing([])} />`}
      ${editing && html`
        <${FormDialog}
          title=${t('Archive of old events')}
          note=${t('Older events stay readable, but the backup store then has their only copy. They never move back.')}
          initial=${{ keep: days }}
          write=${write}
          onClose=${() => setEditing(false)}>
          ${(/** @type {import('../components/form.js').Binder} */ field) => html`
            <${Text}
              ...${field('keep', t('Days on the nodes'))}
              help=${t('90 suits most shops. Leave it empty to move no more events.')}
            />
          `}
        <//>
      `}
    <//>
  `;
}

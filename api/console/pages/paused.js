// The work that a restore has paused. Only the banner above all pages leads here.

import { send, useResource } from '../lib/api.js';
import { t } from '../../browser/lib/i18n.js';
import { href } from '../../browser/lib/router.js';
import { session } from '../lib/session.js';
import { html, useState } from '../../browser/lib/ui.js';
import { FormDialog } from '../components/dialog-form.js';
import { Card, Page, UnloadedCard } from '../components/page.js';
import { Banner, Empty } from '../components/state.js';

/** @typedef {import('../../browser/types').PausedWork} PausedWork */

/** @param {string} id @returns {Record<string, { title: string, text: string, path?: string, step?: string }>} */
const kinds = id => ({
  notification_channel: {
    title: t('Messages'),
    text: t('Messages since the restore wait, and are sent when you resume. Alerts don’t reach this channel.'),
  },
  webhook: { title: t('Webhook'), path: `/webhooks/${id}`, text: t('Nothing is sent until you resume it. No event is lost.') },
  sink: { title: t('Sink'), path: `/sinks/${id}`, text: t('Nothing is sent until you resume it. No event is lost.') },
  report_export: {
    title: t('Parquet files'),
    path: '/parquet',
    text: t('Nothing is uploaded until you resume. No hour is lost.'),
  },
  automation: { title: t('Automation'), text: t('After a restore, no run continues until all automations are resumed.') },
  alert_routing: { title: t('Alerts'), text: t('Nobody is paged until you resume it.') },
  invoice_counter: {
    title: t('Invoices'),
    text: t('The backup may lack numbers that buyers already have. An owner has to enter the last ones.'),
    path: '/settings/invoices',
    step: t('Enter the last numbers'),
  },
  payout_guard: {
    title: t('Withdrawals'),
    text: t('The backup may lack payouts that were made. An owner has to compare them with the bank.'),
    path: '/withdrawals',
    step: t('Compare the payouts'),
  },
});

/** @param {{ work: PausedWork, isOwner: boolean, onResume: () => void }} props */
function PausedCard({ work, isOwner, onResume }) {
  const { title = work.kind, text, path, step } = kinds(work.id)[work.kind] ?? {};
  const hasLostManager = work.review && !step;
  const lostText = t('The person or key that manages it has lost its permissions. If you resume it, you become its manager.');
  const action = work.review ? (
    path && html`
      <a class="btn" href=${href(path)}>
        ${step ?? t('Details')}
      </a>
    `
  ) : html`
    <button type="button" class="btn" onClick=${onResume}>
      ${t('Resume')}
    </button>
  `;

  return html`
    <${Card} title=${title} label=${`${title} ${work.id}`} end=${isOwner && action}>
      ${!step && work.name && html`<p class="strong pre">${work.name}</p>`}
      <p class="dim">${hasLostManager ? lostText : text}</p>
    <//>
  `;
}

export default function Paused() {
  const { data, error } = useResource('/paused-work');
  const [chosen, choose] = useState(/** @type {PausedWork[] | null} */ (null));
  const isOwner = session.value?.staff.role === 'OWNER';

  /** @type {PausedWork[]} */
  const paused = data?.paused ?? [];
  const resumable = paused.filter(work => !work.review);
  const toReview = paused.filter(work => work.review);

  return html`
    <${Page}
      title=${t('Paused work')}
      note=${t('A restored shop contacts nobody at first, because it could be a copy.')}
      width="narrow"
      call=${{ path: '/paused-work' }}
      actions=${
        isOwner &&
        resumable.length > 0 && html`
          <button type="button" class="btn" data-kind="main" onClick=${() => choose(resumable)}>
            ${t('Resume all sending')}
          </button>
        `
      }>
      ${!data && html`<${UnloadedCard} error=${error} />`}
      ${data && !paused.length && html`
        <${Card}>
          <${Empty} icon="circle-check" title=${t('Nothing is paused')} />
        <//>
      `}
      ${!isOwner && paused.length > 0 && html`<${Banner} text=${t('Only an owner can resume it.')} />`}
      ${[...resumable, ...toReview].map(work => html`
        <${PausedCard} key=${work.id} work=${work} isOwner=${isOwner} onResume=${() => choose([work])} />
      `)}
      ${chosen && html`
        <${FormDialog}
          title=${t('Resume sending')}
          note=${t('Resume only if this shop replaces the original. A copy for tests would write to real buyers.')}
          verb=${t('Resume sending')}
          done=${t('Resumed')}
          write=${() => send('POST', '/paused-work/resume', { ids: chosen.map(work => work.id) })}
          onClose=${() => choose(null)}
        />
      `}
    <//>
  `;
}

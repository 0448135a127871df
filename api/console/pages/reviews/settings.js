// The rules of reviews, and the offer to request them after a delivery.

import { send, useList } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html } from '../../../browser/lib/ui.js';
import { FormDialog } from '../../components/dialog-form.js';
import { Check } from '../../../browser/components/fields.js';
import { Count } from '../../components/inputs.js';
import { Banner } from '../../components/state.js';
import { reasons } from '../automations/words.js';

export const SETTINGS = '/settings/reviews';

/** @param {{ of: import('../../../browser/types').ReviewSettings, onClose: () => void }} props */
export const SettingsDialog = ({ of, onClose }) => html`
  <${FormDialog}
    title=${t('Review settings')}
    initial=${of}
    write=${(/** @type {typeof of} */ values) => send('PUT', SETTINGS, values, { version: values.version })}
    onClose=${onClose}>
    ${(/** @type {import('../../components/form.js').Binder} */ field) => html`
      <${Check} look="switch" ...${field('enabled', t('Show reviews, and let buyers write them'))} />
      <${Check} look="switch" ...${field('needs_approval', t('Read each review before it appears'))} />
      <${Check}
        look="switch"
        ...${field('requests_need_consent', t('Request reviews only from buyers who accept marketing'))}
        help=${t('Some countries treat the request as advertising. Buyers who have unsubscribed never get it.')}
      />
      <${Count}
        ...${field('review_days', t('Days for a review after the delivery'))}
        help=${t('No review is written for a buyer who lets this time pass.')}
      />
    `}
  <//>
`;

/** Offers the automation, or says why the existing one sends nothing. */
export function RequestOffer() {
  /** @type {import('../../../browser/types').ListedAutomation[] | undefined} */
  const all = useList(may('orders:write') && may('notifications:write') && '/automations').data?.data;
  const own = all?.find(one => one.steps.some(step => step.action === 'REQUEST_REVIEW'));
  if (own?.obstacle)
    return html`
      <${Banner} tone="warn" text=${reasons()[own.obstacle]}>
        <a href=${href(`/automations/${own.id}`)}>${own.name}</a>
      <//>
    `;
  if (!all || own) return null;

  return html`
    <${Banner} text=${t('The shop can ask each buyer for a review after the delivery.')}>
      <a href=${href('/automations/new', { template: 'rating' })}>${t('Use template')}</a>
    <//>
  `;
}

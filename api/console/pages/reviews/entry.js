// One review in full, with what staff can do about it.

import { send } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html } from '../../../browser/lib/ui.js';
import { ActionButtons, Button } from '../../components/actions.js';
import { Badge, Time } from '../../../browser/components/basic.js';
import { FormDialog } from '../../components/dialog-form.js';
import { useWrite } from '../../components/edit.js';
import { Text } from '../../../browser/components/fields.js';
import { Optional } from '../../components/inputs.js';
import { Reason } from '../../components/state.js';

/** @typedef {import('../../../browser/types').Review} Review */

/** @returns {import('../../lib/payments.js').Statuses} */
const statuses = () => ({
  PENDING: [t('To moderate'), 'warn', 'wait'],
  PUBLISHED: [t('Published'), 'good', 'full'],
  REJECTED: [t('Rejected'), '', 'stop'],
});

const reasons = () => ({
  SPAM: t('Spam or advertising'),
  ABUSIVE: t('Abusive or unlawful'),
  PERSONAL_DATA: t('Contains personal data'),
  OFF_TOPIC: t('Not about the product'),
});

/** @param {Review} review */
export const publish = ({ id, version }) => send('POST', `/reviews/${id}/publish`, {}, { version });

/** @param {Review} review @returns {import('../../components/actions.js').Action[]} */
const actionsOf = ({ id, version, status, reply, is_verified }) => [
  {
    path: 'reply',
    when: true,
    plain: true,
    icon: 'pencil',
    label: t('Reply'),
    dialog: onClose => html`
      <${FormDialog}
        title=${t('Reply')}
        initial=${{ text: reply }}
        write=${(/** @type {object} */ values) => send('POST', `/reviews/${id}/reply`, values)}
        onClose=${onClose}>
        ${(/** @type {import('../../components/form.js').Binder} */ field) => html`
          <${Text} autofocus lines=${5} ...${field('text', t('Your reply'))} help=${t('Everybody can read it below the review.')} />
        `}
      <//>
    `,
  },
  {
    path: 'reject',
    when: status !== 'REJECTED',
    icon: 'circle-x',
    label: t('Reject'),
    note: t('The author sees the reason. Your product pages promise that a low rating is none.'),
    done: t('Rejected'),
    required: ['reason'],
    form: field => html`<${Optional} none="" options=${Object.entries(reasons())} ...${field('reason', t('Reason'))} />`,
  },
  {
    path: 'delete',
    when: !is_verified,
    danger: true,
    icon: 'trash-2',
    label: t('Delete'),
    dialog: onClose => html`
      <${FormDialog}
        danger
        title=${t('Delete this imported review?')}
        verb=${t('Delete')}
        done=${t('Deleted')}
        write=${() => send('DELETE', `/reviews/${id}`, undefined, { version })}
        onClose=${onClose}
      />
    `,
  },
];

/** @param {{ of: Review }} props */
export function ReviewEntry({ of }) {
  const { busy, problem, run } = useWrite();
  const [label, tone, glyph] = statuses()[of.status];
  const order = of.order_id?.replace('ord_', '');
  const mayPublish = of.status !== 'PUBLISHED' && may('catalog:write');

  return html`
    <article class="review">
      <div>
        <p class="review-facts">
          <span class="review-stars" role="img" aria-label=${t('{n} star|{n} stars', { n: of.rating })}>
            ${'★'.repeat(of.rating).padEnd(5, '☆')}
          </span>
          <a href=${href(`/products/${of.product_id}`)}>${of.product_title || t('Deleted')}</a>
          <${Badge} tone=${tone} glyph=${glyph}>
            ${label}
          <//>
          ${of.rejection_reason && html`<span class="dim">${reasons()[of.rejection_reason]}</span>`}
        </p>
        ${of.title && html`
          <p class="strong" dir="auto">
            ${of.title}
          </p>
        `}
        ${of.text && html`
          <p class="review-text" dir="auto">
            ${of.text}
          </p>
        `}
        ${of.pictures.length > 0 && html`
          <p class="review-facts">
            ${of.picture_urls.map((url, at) => html`
              <a href=${url} target="_blank" rel="noopener">
                <img src=${url.replace('?', '/160?')} alt=${t('Photo {n}', { n: at + 1 })} loading="lazy" />
              </a>
            `)}
          </p>
        `}
        <p class="review-facts small dim">
          <bdi>${of.author_name || t('Anonymous')}</bdi>
          <${Time} at=${of.written_at} />
          ${order ? html`<a href=${href(`/orders/${order}`)}>${t('Verified purchase')}</a>` : t('Imported, not verified')}
        </p>
        ${of.reply && html`
          <blockquote class="review-text" dir="auto">
            ${of.reply}
          </blockquote>
        `}
        <${Reason} of=${problem} />
      </div>
      <div class="btn-row">
        ${mayPublish && html`
          <${Button} icon="check" busy=${busy} onClick=${() => run(() => publish(of), t('Published'))}>
            ${t('Publish')}
          <//>
        `}
        <${ActionButtons} of=${actionsOf(of)} path=${`/reviews/${of.id}`} needs="catalog:write" />
      </div>
    </article>
  `;
}

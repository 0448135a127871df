// On the page of an order, its buyer writes, changes and deletes the reviews of its products.

import { Badge } from '../../browser/components/basic.js';
import { Text } from '../../browser/components/fields.js';
import { deadline } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { html, useEffect, useState } from '../../browser/lib/ui.js';
import { get, remove, send } from './api.js';
import { useForm } from './form.js';
import { path, token } from './live-order.js';
import { Failure, useAction } from './page.js';
import { Photos, usePhotos } from './photos.js';

/** @typedef {import('../../browser/types').Review} Review */
/** @typedef {{ no: string, of: import('../../browser/types').ReviewableProduct, onChange: () => Promise<void> }} Props */

const PHOTOS_MAX = 6;

/** @param {Review} review */
const standingOf = ({ status }) =>
  ({
    PENDING: [t('Waiting to be published'), 'info'],
    PUBLISHED: [t('Published'), 'good'],
    REJECTED: [t('Not published'), 'warn'],
  })[status];

const reasons = () => ({
  SPAM: t('It looks like spam or advertising.'),
  ABUSIVE: t('It contains abuse or unlawful content.'),
  PERSONAL_DATA: t('It contains personal data.'),
  OFF_TOPIC: t('It is not about the product.'),
});

/** @param {{ label: string, name: string, value: number, onInput?: (stars: number) => void }} props */
const StarChoice = ({ label, name, value, onInput }) => html`
  <div class="star-choice" role="radiogroup" aria-label=${label}>
    ${[1, 2, 3, 4, 5].map(n => html`
      <input
        type="radio"
        name=${name}
        aria-label=${t('{n} star|{n} stars', { n })}
        data-on=${n <= value || undefined}
        checked=${n === value}
        disabled=${!onInput}
        onChange=${() => onInput?.(n)}
      />
    `)}
  </div>
`;

/** @param {Props & { rating: number, onClose: () => void }} props */
function ReviewForm({ no, of: { product_id, review }, rating, onChange, onClose }) {
  const { title = '', text = '', author_name = '', pictures = [], picture_urls = [] } = review ?? {};
  const form = useForm({ title, text, author_name });
  const photos = usePhotos(no, token, {
    path: '/reviews/photos',
    most: PHOTOS_MAX,
    note: t('Your stars, words, name and photos will be public.'),
    initial: pictures.map((hash, at) => ({ hash, url: picture_urls[at] })),
  });
  const submit = async () => {
    await send('POST', '/reviews', { ...form.values, order_no: no, product_id, rating, pictures: photos.hashes }, token);
    await onChange();
    onClose();
  };

  return html`
    <form class="stack" ...${form.submits(submit)}>
      <${Text} label=${t('Headline (optional)')} maxlength="200" ...${form.field('title')} />
      <${Text} label=${t('Your review (optional)')} lines=${4} maxlength="5000" ...${form.field('text')} />
      <${Text} label=${t('Name to show (optional)')} placeholder=${t('Anonymous')} maxlength="60" ...${form.field('author_name')} />
      ${photos.field}
      <${Failure} of=${form.problem} />
      <div class="btn-row">
        <button class="btn" data-kind="main" aria-busy=${form.isBusy} disabled=${photos.isBusy}>
          ${t('Send review')}
        </button>
        <button type="button" class="btn" onClick=${onClose}>
          ${t('Cancel')}
        </button>
      </div>
    </form>
  `;
}

/** @param {{ review: Review, onEdit: false | (() => void), onChange: Props['onChange'] }} props */
function WrittenReview({ review, onEdit, onChange }) {
  const { isBusy, problem, on } = useAction();
  const [label, tone] = standingOf(review);
  const erase = async () => confirm(t('Delete your review?')) && remove(`/reviews/${review.id}`, token).finally(onChange);

  return html`
    <p role="status">
      <${Badge} tone=${tone}>${label}<//>${' '}
      ${review.status === 'REJECTED' && review.rejection_reason && reasons()[review.rejection_reason]}
    </p>
    ${review.title && html`<b dir="auto">${review.title}</b>`}
    ${review.text && html`
      <p class="as-typed" dir="auto">
        ${review.text}
      </p>
    `}
    ${review.pictures.length > 0 && html`<${Photos} of=${review.picture_urls} />`}
    ${review.reply && html`
      <dl class="pairs">
        <dt>${t('Reply from the shop')}</dt>
        <dd class="as-typed" dir="auto">
          ${review.reply}
        </dd>
      </dl>
    `}
    <${Failure} of=${problem} />
    <div class="btn-row">
      ${onEdit && html`
        <button class="btn" onClick=${onEdit}>
          ${t('Change review')}
        </button>
      `}
      ${!review.rejection_reason && html`
        <button class="btn" aria-busy=${isBusy} onClick=${on(erase)}>
          ${t('Delete review')}
        </button>
      `}
    </div>
  `;
}

/** Choosing stars opens the form. None are chosen in advance. @param {Props & { isOpen: boolean }} props */
function ProductReview({ no, of, isOpen, onChange }) {
  const [rating, setRating] = useState(0);
  const { review, title } = of;

  return html`
    <div class="stack rated">
      <h3 dir="auto">${title}</h3>
      <${StarChoice}
        label=${title}
        name=${of.product_id}
        value=${rating || review?.rating || 0}
        onInput=${isOpen ? setRating : undefined}
      />
      ${rating > 0 && html`<${ReviewForm} ...${{ no, of, rating, onChange }} onClose=${() => setRating(0)} />`}
      ${!rating && review && html`<${WrittenReview} ...${{ review, onChange }} onEdit=${isOpen && (() => setRating(review.rating))} />`}
    </div>
  `;
}

/** @param {{ order: import('../../browser/types').Order }} props */
export function OrderReviews({ order }) {
  const [found, setFound] = useState(/** @type {import('../../browser/types').Reviewable | null} */ (null));
  const { problem, run } = useAction();
  const load = async () => setFound(await get(`${path}/reviewable`, token));
  useEffect(() => void run(load), [order.version]);
  if (!found?.products.length) return html`<${Failure} of=${problem} />`;

  return html`
    <section class="panel" aria-label=${t('Your reviews')}>
      <header>
        <h2>${t('Your reviews')}</h2>
        ${found.until && html`<p>${t('You can rate your items until {time}.', { time: deadline(found.until) })}</p>`}
      </header>
      ${found.products.map(one => html`
        <${ProductReview} key=${one.product_id} no=${order.order_no} of=${one} isOpen=${!!found.until} onChange=${load} />
      `)}
    </section>
  `;
}

// The products that buyers see in a category, sorted by dragging or with buttons.

import { useList } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html, useRef, useState } from '../../../browser/lib/ui.js';
import { Thumb, Tool } from '../../../browser/components/basic.js';
import { Text } from '../../../browser/components/fields.js';
import { Card, UnloadedCard } from '../../components/page.js';
import { Empty } from '../../components/state.js';

/** The API's limit of `product_order`. */
const ORDERED_MAX = 500;
const PAGE_ROWS = 24;

/** @typedef {{ id: string, title: string, picture: string | null }} Listed */

/** @param {{ category: string, label: string, value: string[], onInput: (ids: string[]) => void }} props */
export function ProductOrder({ category, label, value, onInput }) {
  const { data, error } = useList('/search/products', { category, sort: '-created_at' });
  const [text, setText] = useState('');
  const [limit, setLimit] = useState(PAGE_ROWS);
  const dragged = useRef(-1);
  if (!data) return html`<${UnloadedCard} error=${error} />`;

  /** @type {Map<string, Listed>} */
  const products = new Map(data.data.map((/** @type {Listed} */ one) => [one.id, one]));
  const placed = value.filter(id => products.has(id));
  const ids = [...new Set([...placed, ...products.keys()])];
  const rows = ids.map((id, at) => ({ .../** @type {Listed} */ (products.get(id)), at }));
  const found = rows.filter(row => row.title.toLowerCase().includes(text.trim().toLowerCase()));

  /** @param {number} from @param {number} to */
  const move = (from, to) => {
    const count = Math.max(to + 1, placed.length + Number(from >= placed.length));
    const first = ids.toSpliced(from, 1).toSpliced(to, 0, ids[from]).slice(0, count);
    // A product that is not on sale now stays among the sorted ones.
    onInput([...new Set([...first, ...value])].slice(0, ORDERED_MAX));
  };

  /** @param {Listed & { at: number }} product */
  const row = ({ id, title: name, picture, at }) => html`
    <li
      key=${id}
      draggable=${may('catalog:write')}
      onDragStart=${() => (dragged.current = at)}
      onDragEnd=${() => (dragged.current = -1)}
      onDragOver=${(/** @type {Event} */ event) => dragged.current >= 0 && event.preventDefault()}
      onDrop=${(/** @type {Event} */ event) => {
        event.preventDefault();
        move(dragged.current, at);
      }}>
      <${Thumb} size="s" of=${picture} name=${name} />
      <a class="cut" href=${href(`/products/${id}`)}>
        ${name}
      </a>
      <${Tool} kind="quiet" icon="star" label=${t('Show {name} first', { name })} disabled=${!at} onClick=${() => move(at, 0)} />
      <${Tool}
        kind="quiet"
        icon="arrow-up"
        label=${t('Move {name} up', { name })}
        disabled=${!at || at > ORDERED_MAX}
        onClick=${() => move(at, at - 1)}
      />
      <${Tool}
        kind="quiet"
        icon="arrow-down"
        label=${t('Move {name} down', { name })}
        disabled=${at + 1 >= Math.min(ids.length, ORDERED_MAX)}
        onClick=${() => move(at, at + 1)}
      />
    </li>
  `;
  /** @param {string} words @param {() => void} onClick */
  const button = (words, onClick) => html`
    <button type="button" class="btn" data-size="s" onClick=${onClick}>
      ${words}
    </button>
  `;

  return html`
    <${Card}
      flush
      title=${label}
      note=${!data.has_more && t('{n} product|{n} products', { n: ids.length })}
      end=${value.length > 0 && button(t('Newest first'), () => onInput([]))}
      foot=${found.length > limit && button(t('Show more'), () => setLimit(2 * limit))}>
      ${ids.length > PAGE_ROWS && html`
        <div class="card-part">
          <${Text} unseen icon="search" label=${t('Search')} value=${text} onInput=${setText} />
        </div>
      `}
      ${ids.length ? html`
        <ol class="product-order">${found.slice(0, limit).map(row)}</ol>
      ` : html`
        <${Empty} icon="tag" title=${t('No published products')}>
          ${t('Choose this category on a product, or save a condition.')}
        <//>
      `}
    <//>
  `;
}

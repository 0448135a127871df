// The feeds for Google and Meta, each with the products that lack data for it.

import { get, send, useList, useResource } from '../lib/api.js';
import { number } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { href } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { html, useState } from '../../browser/lib/ui.js';
import { Button } from '../components/actions.js';
import { Badge, Copy, Tool } from '../../browser/components/basic.js';
import { FormDialog } from '../components/dialog-form.js';
import { Select, Text } from '../../browser/components/fields.js';
import { Card, Page, UnloadedCard } from '../components/page.js';
import { Banner, Empty, Fault, Loading } from '../components/state.js';
import { languageOptions, useShopLanguages } from '../components/translations.js';

/** @typedef {import('../../browser/types').ProductFeed} Feed */
/** @typedef {import('../../browser/types').IncompleteProduct} Incomplete */

const PATH = '/product-feeds';
const SERVICES = { GOOGLE: 'Google Merchant Center', META: 'Meta (Facebook, Instagram)' };
const FIRST_ROWS = 5;
const MORE_ROWS = 100;

/** @returns {Record<string, string>} */
const gapTexts = () => ({
  PICTURE: t('No picture'),
  PRICE: t('No price'),
  DESCRIPTION: t('No description'),
  BRAND: t('No brand or manufacturer'),
  BARCODE: t('No barcode'),
  VALID_BARCODE: t('The barcode is not a valid GTIN'),
  DELIVERY_DATE: t('Listed as sold out until it has extra delivery days'),
  LARGE_PICTURE: t('The picture is smaller than 500 × 500 pixels'),
  VALID_GENDER: t('Gender must be female, male or unisex'),
  VALID_AGE_GROUP: t('Age group must be newborn, infant, toddler, kids or adult'),
  VALID_CONDITION: t('Condition must be new, refurbished or used'),
  GENDER: t('Clothing needs the property Gender'),
  AGE_GROUP: t('Clothing needs the property Age group'),
  COLOR: t('Clothing needs the property Colour'),
  SIZE: t('Clothing needs the property Size'),
});

/** @param {Incomplete} one */
const isLeftOut = ({ missing }) => missing.includes('PICTURE') || missing.includes('PRICE');

/** Checks the whole catalogue. Products that are left out come first. @type {typeof get} */
async function getGaps(path, _, signal) {
  const first = await get(path, {}, signal);
  /** @type {import('../../browser/types').ProductFeedGaps} */
  const all = first.body;
  while (all.next_cursor) {
    const { body } = await get(path, { cursor: all.next_cursor }, signal);
    all.data.push(...body.data);
    all.items += body.items;
    all.next_cursor = body.next_cursor;
  }

  all.data.sort((one, other) => Number(isLeftOut(other)) - Number(isLeftOut(one)));
  return first;
}

/** @param {Incomplete} one */
const gapRow = one => html`
  <li class="card-part line" key=${one.product_id}>
    <div>
      <a class="strong" href=${href(`/products/${one.product_id}`)}>
        ${one.title}
      </a>
      <p class="small dim">${one.missing.map(datum => gapTexts()[datum]).join(' · ')}</p>
    </div>
    ${isLeftOut(one) && html`
      <span class="push">
        <${Badge} tone="warn" glyph="alert">
          ${t('Not in the feed')}
        <//>
      </span>
    `}
  </li>
`;

/** @param {{ feed: Feed, origin: string, tools: unknown, isDeleted: boolean }} props */
function FeedCard({ feed, origin, tools, isDeleted }) {
  const { data, error } = useResource(!isDeleted && `${PATH}/${feed.id}/gaps`, {}, getGaps);
  const [rows, setRows] = useState(FIRST_ROWS);
  /** @type {Incomplete[]} */
  const gaps = data?.data ?? [];
  const url = `${origin}${PATH}/${feed.id}.xml`;
  const more = html`
    <${Button} icon="chevron-down" size="s" onClick=${() => setRows(rows + MORE_ROWS)}>
      ${t('Show more')}
    <//>
  `;
  return html`
    <${Card}
      flush
      title=${SERVICES[feed.service]}
      note=${feed.language && languageOptions([feed.language])[0][1]}
      end=${tools}
      foot=${gaps.length > rows && more}>
      <div class="card-part stack" data-gap="s">
        <div class="line">
          <a class="cut mono small" href=${url} target="_blank">
            ${url}
          </a>
          <${Copy} text=${url} />
        </div>
        <p class="small dim">${t('Enter this address there as a data source that is fetched daily.')}</p>
        ${data ? html`
          <p class="strong">
            ${t('Items in the feed: {items} · Products that lack data: {gaps}', {
              items: number(data.items),
              gaps: number(gaps.length),
            })}
          </p>
        ` : error ? html`
          <${Fault} error=${error} />
        ` : html`
          <${Loading} rows=${1} />
        `}
      </div>
      <ul>${gaps.slice(0, rows).map(gapRow)}</ul>
    <//>
  `;
}

/** @param {{ of: Feed, languages: string[], onClose: () => void }} props */
function Editor({ of, languages, onClose }) {
  /** @param {Feed} values */
  const write = ({ service, language, own_brand }) => {
    const body = { service, language, own_brand: own_brand || null };
    return of.id ? send('PATCH', `${PATH}/${of.id}`, body, { version: of.version }) : send('POST', PATH, body);
  };
  return html`
    <${FormDialog}
      title=${t('Product feed')}
      initial=${{ ...of, language: of.language ?? languages[0] }}
      write=${write}
      onClose=${onClose}>
      ${(/** @type {import('../components/form.js').Binder} */ field) => html`
        <${Select} ...${field('service', t('Service'))} options=${Object.entries(SERVICES)} />
        ${languages.length > 1 && html`<${Select} ...${field('language', t('Language'))} options=${languageOptions(languages)} />`}
        <${Text}
          ...${field('own_brand', t('Your own brand'))}
          help=${t('For goods that you make yourself. They need no barcode.')}
        />
      `}
    <//>
  `;
}

export default function ProductFeeds() {
  const { data, error } = useList(PATH);
  const origin = useResource(may('settings:read') && '/settings').data?.public_url ?? location.origin;
  const opening = useResource(may('settings:read') && '/config/opening').data;
  const { own, further } = useShopLanguages();
  const [edited, edit] = useState(/** @type {object | null} */ (null));
  const [removed, remove] = useState(/** @type {Feed | null} */ (null));
  const [deletedId, setDeletedId] = useState('');
  const canWrite = may('catalog:write');

  /** Its card stays until the list is read again, and must not check it any more. @param {Feed} feed */
  const deleteFeed = ({ id, version }) => {
    setDeletedId(id);
    return send('DELETE', `${PATH}/${id}`, undefined, { version });
  };

  /** @param {Feed} feed */
  const card = feed => {
    const name = SERVICES[feed.service];
    const tools = html`
      <${Tool} kind="quiet" icon="pencil" label=${t('Edit {name}', { name })} onClick=${() => edit(feed)} />
      <${Tool} kind="quiet" icon="trash-2" label=${t('Remove {name}', { name })} onClick=${() => remove(feed)} />
    `;
    const isDeleted = feed.id === deletedId;
    return html`<${FeedCard} key=${feed.id} feed=${feed} origin=${origin} tools=${canWrite && tools} isDeleted=${isDeleted} />`;
  };
  const add = html`
    <${Button} icon="plus" kind="main" onClick=${() => edit({ service: 'GOOGLE' })}>
      ${t('New feed')}
    <//>
  `;

  return html`
    <${Page} title=${t('Product feeds')} width="narrow" call=${{ path: PATH }} actions=${canWrite && add}>
      ${opening && opening.mode !== 'OPEN' && html`<${Banner} tone="warn" text=${t('Feeds can’t be fetched until the shop is open.')} />`}
      ${data ? data.data.map(card) : html`<${UnloadedCard} error=${error} />`}
      ${data?.data.length === 0 && html`
        <${Card}>
          <${Empty} icon="globe" title=${t('No product feeds yet')}>
            ${t('Show your products on Google, Facebook and Instagram, with the prices and stock of your shop.')}
          <//>
        <//>
      `}
      ${edited && html`<${Editor} of=${edited} languages=${[own, ...further]} onClose=${() => edit(null)} />`}
      ${removed && html`
        <${FormDialog}
          danger
          title=${t('Delete {name}?', { name: SERVICES[removed.service] })}
          note=${t('Its address stops working, and a new feed gets another one.')}
          verb=${t('Delete')}
          done=${t('Deleted')}
          write=${() => deleteFeed(removed)}
          onClose=${() => remove(null)}
        />
      `}
    <//>
  `;
}

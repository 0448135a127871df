// The targets of links: how they are chosen, and whether buyers can open them.

import { useList, useResource } from '../../../lib/api.js';
import { t } from '../../../../browser/lib/i18n.js';
import { html, useEffect, useState } from '../../../../browser/lib/ui.js';
import { Badge, Icon, Tool } from '../../../../browser/components/basic.js';
import { Dialog } from '../../../../browser/components/dialog.js';
import { Text } from '../../../../browser/components/fields.js';
import { AddButton, Group } from '../../../components/inputs.js';
import { Item } from '../../../components/menu.js';
import { previewOf } from './editor.js';
import { firstText } from './words.js';

/** @typedef {import('./editor.js').LookEditor} LookEditor */
/** A target with a `label` has no name of its own. @typedef {{ id?: string, name: string, label?: string, status?: string }} Pick */

/** Number of targets of each kind that are offered before anything is typed, or for a search. */
const OFFERED_MAX = 8;

/** @param {string} link */
export const isAddress = link => /^(\/|https:)/.test(link);

/** @param {LookEditor} look @param {string} link */
export function targetName(look, link) {
  if (isAddress(link)) return link;
  const target = look.targets[link];
  if (!target) return '…';
  const kind = link.startsWith('pag_') ? t('Page') : link.startsWith('cat_') ? t('Category') : t('Product');
  return target.name ?? t('{name} (deleted)', { name: look.formerNames[link] ?? kind });
}

/** Marks a link that leads buyers nowhere. @param {{ look: LookEditor, link?: string }} props */
export function DeadMark({ look, link = '' }) {
  const [missing, setMissing] = useState('');
  useEffect(() => {
    if (!/^\/(?!media\/)/.test(link)) return;
    const stop = new AbortController();
    previewOf(link, {}, stop.signal).then(
      page => page.status === 404 && setMissing(link),
      () => {},
    );
    return () => stop.abort();
  }, [link]);
  const reasons = /** @type {Record<string, string>} */ ({ UNPUBLISHED: t('Not published'), DELETED: t('Dead link') });
  const reason = reasons[link && missing === link ? 'DELETED' : look.targets[link]?.status];
  return (
    reason && html`
      <${Badge} tone="warn" glyph="alert">
        ${reason}
      <//>
    `
  );
}

/** Returns the address that a typed text stands for, if any. @param {string} text @param {string} [shop] */
function addressIn(text, shop = location.origin) {
  const origin = [shop, location.origin].find(one => text.startsWith(`${one}/`));
  const own = text.slice(origin?.length);
  if (isAddress(own)) return own;
  return /^(http:\/\/)?[\w-]+(\.[\w-]+)*\.[a-z]{2,}(\/\S*)?$/i.test(own) ? `https://${own.replace(/^http:\/\//i, '')}` : '';
}

/**
 * Without `only`, it offers every kind of link. `heading` also offers an entry without a link.
 * @param {{ look: LookEditor, title: string, only?: 'categories' | 'products', taken?: string[], heading?: boolean, onPick: (pick: Pick) => void, onClose: () => void }} props
 */
function Picker({ look, title, only, taken = [], heading, onPick, onClose }) {
  const [text, setText] = useState('');
  const wanted = text.trim();
  const pages = useList(!only && '/pages');
  const categories = useList(only !== 'products' && '/categories/tree');
  const products = useResource(only !== 'categories' && '/products', { q: wanted, status_in: 'ACTIVE,DRAFT', limit: 50 });
  const isLoading =
    (!only && pages.loading) || (only !== 'products' && categories.loading) || (only !== 'categories' && products.loading);
  const rows = (/** @type {any} */ list) =>
    (list.data?.data ?? []).map((/** @type {any} */ one) => ({
      id: one.id,
      name: one.title ?? one.name,
      status: ['ACTIVE', 'PUBLISHED'].includes(one.status) ? 'SHOWN' : 'UNPUBLISHED',
    }));
  const matching = (/** @type {Pick[]} */ all) => all.filter(one => one.name.toLowerCase().includes(wanted.toLowerCase()));
  const fixed = [
    { id: '/search', name: t('All products'), label: firstText(look.shop, 'All products') },
    { id: '/', name: t('Home page'), label: firstText(look.shop, 'Home') },
  ];
  const settings = useResource('/settings').data;
  const address = !only && addressIn(wanted, settings?.public_url);
  const label = wanted || firstText(look.shop, 'More');
  /** @type {[string, string, Pick[]][]} */
  const groups = [
    [
      t('Web address'),
      'globe',
      address ? [{ id: address, name: address, label: address.replace(/^https:\/\/(www\.)?|^\/(?=.)/, '') }] : [],
    ],
    [t('Pages'), 'file-text', matching([...(only ? [] : fixed), ...rows(pages)])],
    [t('Categories'), 'layers', matching(rows(categories))],
    [t('Products'), 'tag', rows(products)],
    [t('A heading for further links'), 'menu', heading ? [{ name: label, label }] : []],
  ];
  const found = groups
    .map(([name, icon, all]) => ({
      name,
      icon,
      picks: all.filter(one => !taken.includes(one.id ?? '')).slice(0, only ? 50 : OFFERED_MAX),
    }))
    .filter(group => group.picks.length);
  /** @param {Pick} one */
  const pick = one => {
    if (one.id && one.status) look.remember([{ id: one.id, name: one.name, status: one.status }]);
    onPick(one);
    onClose();
  };
  // Enter may come before the results.
  const [wantsFirst, setWantsFirst] = useState(false);
  useEffect(() => {
    if (!wantsFirst || isLoading) return;
    setWantsFirst(false);
    if (found.length) pick(found[0].picks[0]);
  }, [wantsFirst, isLoading]);
  return html`
    <${Dialog} title=${title} onClose=${onClose}>
      <${Text}
        unseen
        autofocus
        icon="search"
        autocomplete="off"
        label=${t('Search')}
        placeholder=${only ? t('Search') : t('Search, or paste an address')}
        value=${text}
        onInput=${setText}
        onKeyDown=${(/** @type {KeyboardEvent} */ event) => event.key === 'Enter' && !event.isComposing && setWantsFirst(true)}
      />
      <div class="finder link-picks">
        ${found.map(({ name, icon, picks }) => html`
          <h3 class="tiny faint">${name}</h3>
          ${picks.map(one => html`
            <${Item} icon=${icon} onClick=${() => pick(one)}>
              ${one.name} ${one.status === 'UNPUBLISHED' && html`<${Badge}>${t('Not published')}<//>`}
            <//>
          `)}
        `)}
        ${!found.length && !isLoading && html`
          <p class="small faint">${wanted ? t('No results for “{text}”', { text: wanted }) : t('There is nothing to choose')}</p>
        `}
      </div>
    <//>
  `;
}

/** A button that opens the choice of a target. @param {Omit<Parameters<typeof Picker>[0], 'onClose'>} props */
export function PickButton(props) {
  const [isOpen, setOpen] = useState(false);
  return html`
    <div>
      <${AddButton} onClick=${() => setOpen(true)}>${props.title}<//>
      ${isOpen && html`<${Picker} ...${props} onClose=${() => setOpen(false)} />`}
    </div>
  `;
}

/** Returns an entry of a menu, or a button, with another target. @param {any} entry @param {Pick} pick */
export const linked = (entry, { id, label }) => ({ ...entry, link: id, label: entry?.label ?? (label && { default: label }) });

/** @param {{ look: LookEditor, link: string, onRemove: () => void, children?: any }} props */
export const TargetRow = ({ look, link, onRemove, children }) => html`
  <div class="line link-target">
    <${Icon} name=${isAddress(link) ? 'globe' : 'corner-down-right'} size="s" />
    <span class="cut">${targetName(look, link)}</span>
    <${DeadMark} look=${look} link=${link} />
    <span class="end nowrap">
      ${children}
      <${Tool} kind="quiet" icon="x" label=${t('Remove {name}', { name: targetName(look, link) })} onClick=${onRemove} />
    </span>
  </div>
`;

/** The link of the entry at `at`. With `whole`, removing it removes the entry. @param {{ look: LookEditor, at: string, label: string, whole?: boolean }} props */
export function LinkField({ look, at, label, whole }) {
  const { value: entry, onInput } = look.field(at);
  return html`
    <${Group} label=${label} fault=${look.field(`${at}/link`).fault}>
      ${entry?.link ? html`
        <${TargetRow} look=${look} link=${entry.link} onRemove=${() => onInput(whole ? null : { ...entry, link: null })} />
      ` : html`
        <${PickButton} look=${look} title=${t('Choose a link')} onPick=${(/** @type {Pick} */ pick) => onInput(linked(entry, pick))} />
      `}
    <//>
  `;
}

// The menus of the shop's header and footer.

import { useList } from '../../lib/api.js';
import { MENU_ENTRIES_MAX } from '../../lib/declarations.js';
import { comma, t } from '../../../browser/lib/i18n.js';
import { html, useEffect, useState } from '../../../browser/lib/ui.js';
import { Text } from '../../../browser/components/fields.js';
import { Group } from '../../components/inputs.js';
import { Card } from '../../components/page.js';
import { useLook } from './look/editor.js';
import { FoldedRows } from './look/folds.js';
import { LookPage } from './look/frame.js';
import { DeadMark, isAddress, linked, LinkField, PickButton, targetName } from './look/links.js';
import { labels } from './look/words.js';

/** @typedef {{ look: import('./look/editor.js').LookEditor, at: string, open: string, onOpen: (at: string) => void }} Props */

/** Number of categories in a header without a menu. */
const CATEGORIES_SHOWN = 6;

export default function Menus() {
  const look = useLook();
  const [open, onOpen] = useState('');
  const [spot, setSpot] = useState('');
  useEffect(() => {
    // After a rejected save, the error must be in view.
    const wrong = look.problem?.body?.errors?.[0];
    if (wrong) onOpen(wrong.pointer.slice(1));
  }, [!look.problem]);
  const top = (useList('/categories/tree').data?.data ?? []).filter(
    (/** @type {any} */ one) => !one.parent_id && one.status === 'ACTIVE',
  );
  const adopt = () =>
    look.set({ header_menu: top.slice(0, CATEGORIES_SHOWN).map((/** @type {any} */ one) => ({ link: one.id })) });
  const ofHeader = !look.values.header_menu?.length && html`
    ${t('Without links, the header shows your first categories.')}
    ${top.length > 0 && html`
      <button type="button" class="btn" data-size="s" onClick=${adopt}>
        ${t('Begin with these categories')}
      </button>
    `}
  `;
  /** @type {[at: string, spot: string, foot: any][]} */
  const menus = [
    ['header_menu', '.announcement, .store-head', ofHeader],
    ['footer_menu', 'footer', t('A link with further links becomes a column. Published legal pages are always shown.')],
  ];
  return html`
    <${LookPage} title=${t('Menus')} look=${look} spot=${spot}>
      ${menus.map(([at, part, foot]) => html`
        <div key=${at} onFocusIn=${() => setSpot(part)}>
          <${Card} flush title=${labels()[at]} foot=${foot} end=${html`<${AddEntry} ...${{ look, at, open, onOpen }} />`}>
            <${Entries} ...${{ look, at, open, onOpen }} />
          <//>
        </div>
      `)}
    <//>
  `;
}

/** @param {Props} props */
function AddEntry({ look, at, onOpen }) {
  const { value: entries = [], onInput } = look.field(at);
  const isTop = !at.includes('/');
  /** @param {import('./look/links.js').Pick} pick */
  const add = pick => {
    onInput([...entries, linked({}, pick)]);
    if (pick.label) onOpen(`${at}/${entries.length}`);
  };
  return (
    entries.length < MENU_ENTRIES_MAX && html`
      <${PickButton} look=${look} title=${isTop ? t('Add a link') : t('Add a link below it')} heading=${isTop} onPick=${add} />
    `
  );
}

/** @param {Props} props */
function Entries(props) {
  const { look } = props;
  const nameOf = (/** @type {any} */ { label, link }) =>
    label?.[look.translation] ?? label?.default ?? (link ? targetName(look, link) : '…');
  /** @param {any} entry */
  const head = entry => {
    const children = entry.children ?? [];
    const about = children.length
      ? children.map(nameOf).join(comma())
      : entry.label && entry.link && targetName(look, entry.link);
    const marks = [entry, ...children].map(one => html`<${DeadMark} key=${one.link} look=${look} link=${one.link} />`);
    return {
      title: nameOf(entry),
      note: html`
        ${marks} ${about}
      `,
    };
  };
  /** @param {string} at @param {any} entry */
  const form = (at, { link }) => html`
    <${Text} ...${look.text(`${at}/label`, t('Name'), link && !isAddress(link) ? targetName(look, link) : '')} />
    <${LinkField} look=${look} at=${at} label=${t('Link')} />
    ${!at.includes('children') && html`
      <${Group} label=${t('Further links')}>
        <${Entries} ...${props} at=${`${at}/children`} />
        <${AddEntry} ...${props} at=${`${at}/children`} />
      <//>
    `}
  `;
  return html`
    <${FoldedRows} ...${props} head=${head}>
      ${form}
    <//>
  `;
}

// The sections of the home page.

import { useList } from '../../../lib/api.js';
import { SECTIONS_MAX, TILES_MAX } from '../../../lib/declarations.js';
import { t } from '../../../../browser/lib/i18n.js';
import { html } from '../../../../browser/lib/ui.js';
import { Icon, Tool } from '../../../../browser/components/basic.js';
import { Stepper, Text } from '../../../../browser/components/fields.js';
import { Group, Optional } from '../../../components/inputs.js';
import { MarkdownField } from '../../../components/markdown.js';
import { Item, Menu } from '../../../components/menu.js';
import { Card } from '../../../components/page.js';
import { PictureField } from '../../../components/picture-field.js';
import { Choice } from './brand.js';
import { FoldedRows } from './folds.js';
import { DeadMark, LinkField, PickButton, TargetRow, targetName } from './links.js';
import { choices, firstText } from './words.js';

/** @typedef {import('./editor.js').LookEditor} LookEditor */

const TILES_DEFAULT = 8;
/** @type {Record<string, string>} */
const ICONS = { PICTURE: 'image', TEXT: 'file-text', CATEGORIES: 'layers', PRODUCTS: 'tag' };

/** Returns the ids that a section shows in their order. @param {any} section @returns {string[]} */
const chosenOf = section => ({ CATEGORIES: section.category_ids, PRODUCTS: section.product_ids })[String(section.kind)] ?? [];

/** @param {{ look: LookEditor, open: string, onOpen: (at: string) => void }} props */
export function HomeCard({ look, open, onOpen }) {
  const { label, value: sections, onInput } = look.field('sections');
  const kinds = choices().kind;
  /** @param {string} kind */
  const add = kind => {
    const next = [
      ...sections,
      { kind, layout: 'RIGHT', heading: kind === 'TEXT' ? { default: firstText(look.shop, 'About us') } : undefined },
    ];
    // The first section replaces the list of all products.
    onInput(sections.length || kind === 'PRODUCTS' ? next : [...next, { kind: 'PRODUCTS', layout: 'RIGHT' }]);
    onOpen(`sections/${sections.length}`);
  };
  /** @param {any} section */
  const head = section => {
    const heading = section.heading?.[look.translation] ?? section.heading?.default;
    const dead = [section.button?.link, section.category_id, ...chosenOf(section)].find(
      id => look.targets[id] && look.targets[id].status !== 'SHOWN',
    );
    return {
      title: heading ?? kinds[section.kind],
      note: dead ? html`<${DeadMark} look=${look} link=${dead} />` : heading && kinds[section.kind],
    };
  };
  const adding = html`
    <${Menu}
      size="s"
      label=${
        html`
          <${Icon} name="plus" size="s" />
          ${t('Add a section')}
        `
      }>
      ${Object.entries(kinds).map(([kind, name]) => html`
        <${Item} icon=${ICONS[kind]} onClick=${() => add(kind)}>
          ${name}
        <//>
      `)}
    <//>
  `;
  const fault = look.errorIn('sections')?.pointer === '/sections' && look.field('sections').fault;
  return html`
    <${Card}
      flush
      title=${label}
      end=${sections.length < SECTIONS_MAX && adding}
      foot=${
        fault ? html`
          <span class="bad">
            ${t('Too many products and categories.')} ${fault}
          </span>
        ` : (
          !sections.length && t('Without sections, the home page lists all products.')
        )
      }>
      <${FoldedRows} at="sections" ...${{ look, open, onOpen, head }}>
        ${(/** @type {string} */ at, /** @type {any} */ section) => html`<${Section} ...${{ look, at, section }} />`}
      <//>
    <//>
  `;
}

/** @param {{ look: LookEditor, at: string, section: any }} props */
function Section({ look, at, section }) {
  const { kind, button } = section;
  return html`
    <${Text} ...${look.text(`${at}/heading`, t('Heading'), kind === 'TEXT' ? '' : t('Automatic'))} />
    ${kind === 'PICTURE' && html`
      <${PictureField}
        ...${look.field(`${at}/picture`, t('Image'))}
        help=${!section.picture && t('Without one, your newest products are shown.')}
      />
      ${section.picture && html`<${Text} ...${look.text(`${at}/alt`, t('What it shows'))} />`}
      <${Choice} look=${look} at=${`${at}/layout`} label=${t('Place of the image')} />
    `}
    ${(kind === 'CATEGORIES' || kind === 'PRODUCTS') && html`<${Tiles} ...${{ look, at, section }} />`}
    <${MarkdownField} lines=${4} ...${look.text(`${at}/text`, t('Text'))} />
    <${LinkField} whole look=${look} at=${`${at}/button`} label=${t('Button')} />
    ${button?.link && html`<${Text} ...${look.text(`${at}/button/label`, t('Text of the button'), targetName(look, button.link))} />`}
  `;
}

/** @param {{ look: LookEditor, at: string, section: any }} props */
function Tiles({ look, at, section }) {
  const isProducts = section.kind === 'PRODUCTS';
  const categories = useList(isProducts && '/categories/tree').data?.data ?? [];
  const ids = chosenOf(section);
  const { onInput, fault } = look.field(`${at}/${isProducts ? 'product_ids' : 'category_ids'}`);
  const limit = look.field(`${at}/limit`, t('How many'));
  const usual = isProducts
    ? t('Unless you choose some, the newest are shown.')
    : t('Unless you choose some, the first are shown.');
  return html`
    <${Group} label=${choices().kind[section.kind]} fault=${fault} help=${!ids.length && usual}>
      ${ids.map((id, n) => html`
        <${TargetRow} key=${id} look=${look} link=${id} onRemove=${() => onInput(ids.toSpliced(n, 1))}>
          ${n > 0 && html`
            <${Tool}
              kind="quiet"
              icon="arrow-up"
              label=${t('Move {name} up', { name: targetName(look, id) })}
              onClick=${() => onInput(ids.with(n, ids[n - 1]).with(n - 1, id))}
            />
          `}
        <//>
      `)}
      ${ids.length < TILES_MAX && html`
        <${PickButton}
          look=${look}
          only=${isProducts ? 'products' : 'categories'}
          taken=${ids}
          title=${isProducts ? t('Choose a product') : t('Choose a category')}
          onPick=${(/** @type {{ id: string }} */ pick) => onInput([...ids, pick.id])}
        />
      `}
    <//>
    ${!ids.length && isProducts && html`
      <${Optional}
        ...${look.field(`${at}/category_id`, t('Category'))}
        none=${t('All products')}
        options=${categories.map((/** @type {any} */ one) => [one.id, one.name])}
      />
    `}
    ${!ids.length && html`
      <${Group} label=${limit.label}>
        <div>
          <${Stepper} eager ...${limit} value=${limit.value ?? TILES_DEFAULT} min=${1} max=${TILES_MAX} />
        </div>
      <//>
    `}
  `;
}

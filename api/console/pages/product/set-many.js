// Sets one thing for all variants on display.

import { t } from '../../../browser/lib/i18n.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Icon } from '../../../browser/components/basic.js';
import { Item, Menu } from '../../components/menu.js';
import { ActionDialog } from '../../components/overlay.js';
import { PriceFields, SaleFields, StockFields, Switches, WeightFields } from './variant-fields.js';

/** @typedef {{ label: string, icon: string, names: string[], Fields: any, isNeeded?: boolean, note?: string }} Part */
/** @typedef {{ of: any[], media: import('../../../browser/types').ProductPicture[], canCount: boolean, change: (some: object) => void }} Props */

/** @param {Props['of']} variants */
const hasOneCurrency = variants => variants.every(one => one.currency === variants[0].currency);

/** @param {Props} props @returns {Part[]} */
const parts = ({ of, media, canCount }) =>
  [
    { label: t('Price'), icon: 'tag', names: ['price_minor'], Fields: hasOneCurrency(of) && PriceFields, isNeeded: true },
    {
      label: t('Sale price'),
      icon: 'percent',
      names: ['sale_minor', 'starts_at', 'ends_at'],
      Fields: hasOneCurrency(of) && SaleFields,
      note: t('An empty sale price ends the sale.'),
    },
    { label: t('Stock'), icon: 'boxes', names: ['units'], Fields: canCount && StockFields, isNeeded: true },
    { label: t('Image'), icon: 'image', names: ['picture'], Fields: media.length > 0 && PictureChoice },
    { label: t('Weight'), icon: 'package', names: ['weight_g'], Fields: WeightFields },
    {
      label: t('Stock and delivery'),
      icon: 'truck',
      names: ['counts_stock', 'can_backorder', 'needs_shipping', 'gift_card'],
      Fields: Switches,
    },
  ].filter(part => part.Fields);

/** @param {Props} props */
export function SetMany(props) {
  const [part, choose] = useState(/** @type {Part | null} */ (null));
  const label = t('Set for {n} variant|Set for {n} variants', { n: props.of.length });
  return html`
    <${Menu}
      size="s"
      label=${
        html`
          ${label}
          <${Icon} name="chevron-down" size="s" />
        `
      }>
      ${parts(props).map(one => html`
        <${Item} icon=${one.icon} onClick=${() => choose(one)}>
          ${one.label}
        <//>
      `)}
    <//>
    ${part && html`<${PartDialog} ...${props} part=${part} verb=${label} onClose=${() => choose(null)} />`}
  `;
}

/** @param {Props & { part: Part, verb: string, onClose: () => void }} props */
function PartDialog({ of, part: { label, note, names, Fields, isNeeded }, change, verb, onClose, ...more }) {
  const common = (/** @type {string} */ name) => (of.every(one => one[name] === of[0][name]) ? (of[0][name] ?? null) : null);
  const first = (/** @type {string} */ name) => (Fields === Switches ? !!of[0][name] : common(name));
  const [values, setValues] = useState(() => Object.fromEntries(names.map(name => [name, first(name)])));
  const value = values[names[0]];
  const run = () => {
    change(values);
    onClose();
  };
  const isReady = Fields === PictureChoice || (typeof value !== 'string' && !(isNeeded && value === null));
  return html`
    <${ActionDialog} title=${label} note=${note} verb=${verb} ready=${isReady} onRun=${run} onClose=${onClose}>
      <${Fields}
        ...${more}
        of=${{ currency: of[0].currency, ...values }}
        change=${(/** @type {object} */ some) => setValues({ ...values, ...some })}
      />
    <//>
  `;
}

/** @param {{ of: any, media: Props['media'], change: Props['change'] }} props */
const PictureChoice = ({ of, media, change }) => html`
  <div class="picture-choice">
    ${media.map(({ hash, alt }, n) => html`
      <button type="button" key=${hash} aria-pressed=${hash === of.picture} onClick=${() => change({ picture: hash })}>
        <img src=${`/media/${hash}/160`} alt=${alt || t('Image {n}', { n: n + 1 })} width="80" height="80" />
      </button>
    `)}
    <button type="button" aria-pressed=${!of.picture} onClick=${() => change({ picture: null })}>
      ${t('None of its own')}
    </button>
  </div>
`;

// Presets, colours, type and shapes.

import { useResource } from '../../../lib/api.js';
import { t } from '../../../../browser/lib/i18n.js';
import { html, useEffect, useState } from '../../../../browser/lib/ui.js';
import { Tool } from '../../../../browser/components/basic.js';
import { Check, Field, Segments } from '../../../../browser/components/fields.js';
import { Group } from '../../../components/inputs.js';
import { Banner } from '../../../components/state.js';
import { PATH } from './editor.js';
import { isSame } from './merge.js';
import { choices } from './words.js';

/** @typedef {import('./editor.js').LookEditor} LookEditor */

/** The background of a shop that has chosen none. */
const BACKGROUND = '#faf8f4';
const isColour = (/** @type {string} */ text) => /^#[\da-f]{6}$/i.test(text);

/** The ratio of WCAG 2.2. The server reports it only when it is too low. @param {string[]} pair */
function contrast(...pair) {
  const [one, other] = pair.map(colour => {
    const parts = [1, 3, 5].map(at => parseInt(colour.slice(at, at + 2), 16) / 255);
    const [red, green, blue] = parts.map(part => (part <= 0.04045 ? part / 12.92 : ((part + 0.055) / 1.055) ** 2.4));
    return 0.2126 * red + 0.7152 * green + 0.0722 * blue + 0.05;
  });
  return Math.max(one, other) / Math.min(one, other);
}
const textOn = (/** @type {string} */ ground) =>
  contrast(ground, '#ffffff') >= contrast(ground, '#000000') ? '#ffffff' : '#000000';

/** Side of the square in which a logo's colours are read, in pixels. */
const SAMPLE_SIDE = 48;

/** Returns the colours of a logo's opaque pixels. @param {string} hash */
async function inksOf(hash) {
  const picture = Object.assign(new Image(), { src: `/media/${hash}` });
  await picture.decode();
  const context = /** @type {OffscreenCanvasRenderingContext2D} */ (
    new OffscreenCanvas(SAMPLE_SIDE, SAMPLE_SIDE).getContext('2d')
  );
  context.drawImage(picture, 0, 0, SAMPLE_SIDE, SAMPLE_SIDE);
  const pixels = new DataView(context.getImageData(0, 0, SAMPLE_SIDE, SAMPLE_SIDE).data.buffer);
  const all = Array.from({ length: SAMPLE_SIDE ** 2 }, (_, n) => pixels.getUint32(4 * n));
  return all.filter(pixel => pixel % 256 > 127).map(pixel => `#${(pixel >>> 8).toString(16).padStart(6, '0')}`);
}

/** Offers another header if most of the logo vanishes on the present one. @param {{ look: LookEditor }} props */
export function LogoAdvice({ look }) {
  const { logo, colours } = look.values;
  const [sample, setSample] = useState({ logo: '', inks: /** @type {string[]} */ ([]) });
  useEffect(
    () =>
      void (
        logo &&
        inksOf(logo).then(
          inks => setSample({ logo, inks }),
          () => {},
        )
      ),
    [logo],
  );
  const header = [colours.header, colours.background, BACKGROUND].find(isColour);
  const lost = sample.inks.filter(ink => contrast(ink, header) < 2);
  // A background of its own may blend in, as long as something on it stays visible.
  const hasBackground = sample.inks.length >= 0.7 * SAMPLE_SIDE ** 2;
  if (sample.logo !== logo || lost.length <= sample.inks.length * (hasBackground ? 0.98 : 0.5)) return null;
  const isDark = textOn(header) === '#ffffff';
  return html`
    <${Banner} tone="warn" text=${t('Your logo is hard to see on the header.')}>
      <button type="button" onClick=${() => look.field('colours/header').onInput(isDark ? '#ffffff' : '#1c1b18')}>
        ${isDark ? t('Use a light header') : t('Use a dark header')}
      </button>
    <//>
  `;
}

/** @param {{ look: LookEditor }} props */
export function Presets({ look: { values, set } }) {
  /** @type {{ code: string, look: any }[]} */
  const presets = useResource(`${PATH}/presets`).data?.data ?? [];
  /** @type {Record<string, string[]>} */
  const names = {
    PANTRY: [t('Pantry'), t('Food, tea, books')],
    ATELIER: [t('Atelier'), t('Fashion, jewellery')],
    WORKSHOP: [t('Workshop'), t('Tools, electronics')],
    PLAYGROUND: [t('Playground'), t('Toys, gifts, pets')],
  };
  const hasOwnHome = values.sections.length > 0 && !presets.some(one => isSame(one.look.sections, values.sections));
  return html`
    <${Group} label=${t('Style')} help=${hasOwnHome && t('A style keeps your texts, images and home page.')}>
      <div class="presets">
        ${presets.map(({ code, look: { colours, typeface, corners, tiles, header_layout, sections } }) => {
          const style = { colours, typeface, corners, tiles, header_layout };
          const [name, suits] = names[code] ?? [code];
          const header = colours.header ?? colours.background;
          const paint = {
            '--page': colours.background,
            '--text': textOn(colours.background),
            '--brand': colours.accent,
            '--head': header,
            '--on-head': textOn(header),
          };
          return html`
            <button
              type="button"
              key=${code}
              aria-pressed=${isSame({ ...values, ...style }, values)}
              onClick=${() => set(hasOwnHome ? style : { ...style, sections })}>
              <span class="sketch" aria-hidden="true" style=${paint} data-corners=${corners} data-layout=${sections[0]?.layout}>
                <i></i>
                <b data-typeface=${typeface}>Aa</b>
                <i></i>
                <i></i>
                <i></i>
                <i></i>
              </span>
              <b>${name}</b>
              <small class="faint">${suits}</small>
            </button>
          `;
        })}
      </div>
    <//>
  `;
}

/** `usual` applies while the field is empty. @param {{ look: LookEditor, name: string, label: string, usual: string, against?: string }} props */
function ColourField({ look, name, label, usual, against }) {
  const { value = '', onInput, fault } = look.field(`colours/${name}`, label);
  const colour = isColour(value) ? value : usual;
  const ratio = (Math.floor(100 * contrast(colour, against ?? textOn(colour))) / 100).toFixed(2);
  const help = against
    ? t('Contrast with the background: {ratio}:1', { ratio })
    : t('Contrast with its text: {ratio}:1', { ratio });
  const proposal = look.errorIn(`colours/${name}`)?.values?.nearest;
  const input = (/** @type {any} */ event) => onInput(event.target.value.trim().replace(/^(?=[\da-f]{6}$)/i, '#'));
  return html`
    <${Field} label=${label} help=${help} fault=${fault}>
      ${(/** @type {string} */ _, /** @type {object} */ props) => html`
        <div class="line colour-field">
          <input type="color" aria-label=${t('Choose a colour: {name}', { name: label })} value=${colour} onInput=${input} />
          <input
            class="input mono"
            autocomplete="off"
            spellcheck=${false}
            placeholder=${t('Automatic')}
            ...${props}
            value=${value}
            onInput=${input}
          />
          ${proposal && proposal !== value ? html`
            <button type="button" class="btn" onClick=${() => onInput(proposal)}>
              <i style=${{ background: proposal }}></i>
              ${t('Use {colour}', { colour: proposal })}
            </button>
          ` : (
            value && html`<${Tool} kind="quiet" icon="x" label=${t('Remove {name}', { name: label })} onClick=${() => onInput('')} />`
          )}
        </div>
      `}
    <//>
  `;
}

/** @param {{ look: LookEditor }} props */
export function Colours({ look }) {
  const { background } = look.values.colours;
  const ground = isColour(background) ? background : BACKGROUND;
  return html`
    <${ColourField} look=${look} name="accent" label=${t('Buttons and links')} usual=${textOn(ground)} against=${ground} />
    <${ColourField} look=${look} name="background" label=${t('Background')} usual=${BACKGROUND} />
    <${ColourField} look=${look} name="header" label=${t('Header and footer')} usual=${ground} />
    <${Check}
      ...${look.field('colours/light_only', t('Keep these colours in dark mode'))}
      help=${t('Otherwise, buyers whose device is dark get a dark shop.')}
    />
  `;
}

/** One of the options of a field. @param {{ look: LookEditor, at: string, label?: string }} props */
export function Choice({ look, at, label }) {
  const field = look.field(at, label);
  const options = Object.entries(choices()[at.replace(/.*\//, '')]);
  return html`
    <${Group} label=${field.label}>
      <${Segments} ...${field} options=${options} />
    <//>
  `;
}

/** @param {{ look: LookEditor }} props */
export function Shapes({ look }) {
  const { label, value, onInput } = look.field('typeface');
  return html`
    <${Group} label=${label}>
      <div class="presets typefaces">
        ${Object.entries(choices().typeface).map(([code, name]) => html`
          <button type="button" aria-pressed=${code === value} onClick=${() => onInput(code)}>
            <span data-typeface=${code} aria-hidden="true">
              Aa
            </span>
            <small>${name}</small>
          </button>
        `)}
      </div>
    <//>
    ${['corners', 'tiles', 'header_layout'].map(at => html`
      <${Choice} look=${look} at=${at} />
    `)}
  `;
}

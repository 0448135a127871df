// The page of an editor of the look: its form, and the shop beside it.

import { useResource } from '../../../lib/api.js';
import { shopLanguages, t } from '../../../../browser/lib/i18n.js';
import { may } from '../../../lib/session.js';
import { html, useEffect, useLayoutEffect, useRef, useState } from '../../../../browser/lib/ui.js';
import { Icon } from '../../../../browser/components/basic.js';
import { Segments, Select } from '../../../../browser/components/fields.js';
import { Page, UnloadedCard } from '../../../components/page.js';
import { Banner, Loading, Reason } from '../../../components/state.js';
import { PATH } from './editor.js';

/** @typedef {import('./editor.js').LookEditor} LookEditor */

/** The widths at which the shop is laid out, in pixels. @type {Record<string, number>} */
const WIDTHS = { desk: 1_200, phone: 390 };

/** `spot` selects the part of the shop that is being edited. @param {{ title: string, look: LookEditor, spot?: string, children: any }} props */
export function LookPage({ title, look, spot, children }) {
  const [view, setView] = useState('form');
  const { language, languages = [] } = look.shop ?? {};
  const actions = html`
    ${languages.length > 1 && html`
      <${Select}
        unseen
        label=${t('Language of the texts')}
        value=${look.translation}
        onInput=${look.setTranslation}
        options=${languages.map((/** @type {string} */ code) =>
          code === language
            ? ['', t('Texts in {language}', { language: shopLanguages[code] })]
            : [code, t('Translation: {language}', { language: shopLanguages[code] })],
        )}
      />
    `}
    <span class="look-switch">
      <${Segments}
        label=${t('Appearance')}
        value=${view}
        onInput=${setView}
        options=${[
          ['form', t('Edit')],
          ['preview', t('Preview')],
        ]}
      />
    </span>
  `;
  return html`
    <${Page} editNeeds="catalog:write" title=${title} call=${{ path: PATH }} object=${look.values.id} actions=${actions}>
      ${look.isLoaded ? html`
        <div class="look-editor" data-view=${view}>
          <fieldset class="bare" disabled=${!may('catalog:write')}>
            ${children}
          </fieldset>
          <${Preview} look=${look} spot=${spot} />
        </div>
      ` : html`
        <${UnloadedCard} error=${look.error} rows=${9} />
      `}
      ${look.view}
    <//>
  `;
}

/** @param {{ look: LookEditor, spot?: string }} props */
function Preview({
  look: {
    preview: { page, problem },
    path,
    setPath,
  },
  spot,
}) {
  const [device, setDevice] = useState(innerWidth < 640 ? 'phone' : 'desk');
  const [scheme, setScheme] = useState('light');
  const product = useResource('/products', { status_in: 'ACTIVE', limit: 1 }).data?.data[0];
  const pages = [
    ['/', t('Home page')],
    ...(product ? [[path.startsWith('/p/') ? path : `/p/${product.slug}`, t('Product')]] : []),
  ];
  const icon = (/** @type {string} */ name, /** @type {string} */ label) => html`<${Icon} name=${name} size="s" label=${label} />`;
  const devices = [
    ['desk', icon('monitor', t('On a computer'))],
    ['phone', icon('smartphone', t('On a phone'))],
  ];
  const schemes = [
    ['light', icon('sun', t('Light'))],
    ['dark', icon('moon', t('Dark'))],
  ];
  return html`
    <section class="card look-preview" aria-label=${t('Preview')}>
      <div class="line" data-wrap>
        <${Segments} label=${t('Page')} value=${path} onInput=${setPath} options=${pages} />
        <span class="end line">
          <${Segments} label=${t('Colours')} value=${scheme} onInput=${setScheme} options=${schemes} />
          <${Segments} label=${t('Device')} value=${device} onInput=${setDevice} options=${devices} />
        </span>
      </div>
      <${Stage} markup=${page?.html} onLink=${setPath} ...${{ device, scheme, spot, path }}>
        ${problem?.body?.errors ? html`
          <${Banner} tone="warn" text=${t('The preview continues when this is corrected:')} detail=${problem.words} />
        ` : html`
          <${Reason} of=${problem} />
        `}
        ${!page && !problem && html`<${Loading} />`}
      <//>
    </section>
  `;
}

/**
 * The next page loads in a hidden frame, and then takes the place and the scroll position of the previous one.
 * @param {{ markup?: string, device: string, scheme: string, spot?: string, path: string, onLink: (path: string) => void, children: any }} props
 */
function Stage({ markup, device, scheme, spot, path, onLink, children }) {
  const box = useRef(/** @type {any} */ (null));
  const [size, setSize] = useState({ width: 0, height: 0 });
  const [shown, setShown] = useState(/** @type {{ markup?: string, path?: string, view?: Window }} */ ({}));
  useLayoutEffect(() => {
    const sizes = new ResizeObserver(([{ contentRect }]) => setSize(contentRect));
    sizes.observe(box.current);
    return () => sizes.disconnect();
  }, []);
  /** @param {Window | undefined} view @param {ScrollBehavior} behavior */
  const reveal = (view, behavior) => {
    const part = spot && view?.document.querySelector(spot)?.getBoundingClientRect();
    if (view && part && (part.top < 0 || part.bottom > view.innerHeight)) view.scrollBy({ top: part.top - 120, behavior });
  };
  useEffect(() => reveal(shown.view, 'smooth'), [spot]);
  useLayoutEffect(() => {
    const root = shown.view?.document.documentElement;
    if (!root) return;
    root.style.colorScheme = '';
    // A shop with only one scheme keeps it.
    if (getComputedStyle(root).colorScheme === 'light dark') root.style.colorScheme = scheme;
  }, [shown, scheme]);
  /** Nothing in the preview may act, such as on a real cart. @param {any} event */
  const intercept = event => {
    if (event.target.closest('summary')) return;
    event.preventDefault();
    event.stopPropagation();
    const to = event.target.closest('a')?.getAttribute('href');
    if (/^\/(?!cart|account|media)/.test(to)) onLink(to.replace(/\?lang=[\w-]+$/, ''));
  };
  /** @param {any} event */
  const show = ({ target: { contentWindow: view, srcdoc } }) => {
    for (const type of ['click', 'submit']) view.addEventListener(type, intercept, true);
    if (path === shown.path) view.scrollTo(0, shown.view?.scrollY ?? 0);
    reveal(view, 'instant');
    setShown({ markup: srcdoc, path, view });
  };
  const width = WIDTHS[device];
  const scale = Math.min(1, size.width / width) || 1;
  const style = { width: `${width}px`, height: `${size.height / scale}px`, scale: String(scale) };
  return html`
    <div class="look-stage" ref=${box}>
      ${[...new Set([shown.markup, markup])].filter(Boolean).map(one => html`
        <iframe
          key=${one}
          title=${t('Preview')}
          data-shown=${one === shown.markup || undefined}
          style=${style}
          srcdoc=${one}
          onLoad=${show}></iframe>
      `)}
      ${children}
    </div>
  `;
}

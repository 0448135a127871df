// The shop's languages: how complete each is, which ones buyers get, and the upload of another.

import { get, send, useResource } from '../../lib/api.js';
import { download } from '../../../browser/lib/browser.js';
import { fieldFault } from '../../lib/faults.js';
import { colon, reloadWords, setLanguages, shopLanguages, t } from '../../../browser/lib/i18n.js';
import { canonicalTag } from '../../lib/language-facts.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Badge } from '../../../browser/components/basic.js';
import { DropFile } from '../../components/drop-file.js';
import { useWrite } from '../../components/edit.js';
import { Text } from '../../../browser/components/fields.js';
import { Confirm } from '../../components/overlay.js';
import { Card, UnloadedCard } from '../../components/page.js';
import { Banner, Reason } from '../../components/state.js';
import { useShopLanguages } from '../../components/translations.js';
import { readLanguage, templateFile } from './language-file.js';
import { WordsPage } from './words-frame.js';

/**
 * @typedef {{ area: string, translated: number, total: number }} Progress
 * @typedef {{ tag: string, name: string, parent: string | null, built_in: boolean, uploaded: boolean, progress: Progress[] }} Language
 */

/** Maximum number of a file's errors, or of its unknown texts, that are shown. */
const LINES_MAX = 20;

/** @returns {Record<string, string>} */
const areaNames = () => ({
  storefront: t('Storefront'),
  messages: t('Messages'),
  papers: t('Invoices and packing slips'),
  outlines: t('Legal pages'),
  errors: t('Error messages'),
  alerts: t('System alerts'),
  reports: t('Reports'),
  'console-start': t('Console: menu and Today'),
  console: t('Console: other pages'),
  reference: t('API reference'),
  'mini-program': t('Mini program'),
});

export default function Languages() {
  const { data, error } = useResource('/languages');
  const { shop, error: shopError } = useShopLanguages();
  if (data) setLanguages(data.data);

  /** @type {Language[] | undefined} */
  const all = shop && data?.data;
  const uploadedFirst = all?.toSorted((a, b) => Number(b.uploaded) - Number(a.uploaded));
  return html`
    <${WordsPage} editNeeds="settings:write" call=${{ path: '/languages' }}>
      ${may('settings:write') && may('staff:write') && html`<${Upload} />`}
      ${!all && html`<${UnloadedCard} error=${error ?? shopError} />`}
      ${uploadedFirst?.map(one => html`
        <${LanguageCard} key=${one.tag} language=${one} shop=${shop} />
      `)}
    <//>
  `;
}

/** @param {string} tag */
async function downloadTemplate(tag) {
  const { body } = await get(`/languages/${tag}/template`);
  download(templateFile(body), `${tag}.json`);
}

/** Returns a JSON pointer in words. @param {string} pointer */
const placeOf = pointer =>
  pointer
    .replace(/^\/(texts\/)?/, '')
    .replaceAll('/', ' → ')
    .replaceAll('~1', '/')
    .replaceAll('~0', '~');

function Upload() {
  const { busy, problem, run } = useWrite();
  const [typed, setTyped] = useState('');
  const [tagFault, setTagFault] = useState('');
  const [ignored, setIgnored] = useState(/** @type {string[]} */ ([]));

  /** @param {Event} event */
  const begin = event => {
    event.preventDefault();
    const tag = canonicalTag(typed);
    setTagFault(tag ? '' : t('Enter a code such as sv, pt-BR or zh-HK'));
    if (tag) run(() => downloadTemplate(tag));
  };

  /** @param {File} file */
  const upload = async file => {
    setIgnored([]);
    const language = await readLanguage(file);
    const saved = await send('PUT', `/languages/${language.tag}`, language);
    await reloadWords();
    setIgnored(saved.ignored);
  };

  /** @type {import('../../../browser/types').FieldError[]} */
  const errors = problem?.body?.errors ?? [];
  const lines = errors.slice(0, LINES_MAX).map(one => placeOf(one.pointer) + colon() + fieldFault(one));
  return html`
    <${Card} title=${t('Add a language')}>
      <form class="stack" onSubmit=${begin}>
        <${Text}
          label=${t('Language code')}
          placeholder="pt-BR"
          help=${t('Download the template, translate what you need, and upload it.')}
          value=${typed}
          fault=${tagFault}
          onInput=${setTyped}
        />
        <div>
          <button type="submit" class="btn" disabled=${busy}>
            ${t('Download template')}
          </button>
        </div>
        <${DropFile}
          accept=".json,application/json"
          hint=${t('The file replaces an earlier upload of its language.')}
          busy=${busy}
          onPick=${(/** @type {File} */ file) => run(() => upload(file), t('Saved'))}
        />
        ${lines.length ? html`
          <${Banner} tone="bad" text=${t('This file can’t be imported.')} detail=${lines.join('\n')} />
        ` : html`
          <${Reason} of=${problem} />
        `}
        ${ignored.length > 0 && html`
          <${Banner}
            tone="warn"
            text=${t('Texts that the shop doesn’t have were left out.')}
            detail=${ignored.slice(0, LINES_MAX).map(placeOf).join('\n')}
          />
        `}
      </form>
    <//>
  `;
}

/** @param {{ language: Language, shop: { language: string, languages: string[] } }} props */
function LanguageCard({ language, shop }) {
  const { tag, name, parent, progress } = language;
  const { busy, problem, run } = useWrite();
  const [isRemoving, setRemoving] = useState(false);

  const isOwn = shop.language === tag;
  const isOffered = shop.languages.includes(tag);
  const isRemovable = language.uploaded && (language.built_in || !isOffered);

  const toggleOffer = async () => {
    const { body: settings } = await get('/settings');
    const others = (settings.further_languages ?? shop.languages).filter((/** @type {string} */ one) => one !== tag);
    await send('PATCH', '/settings', { further_languages: isOffered ? others : [...others, tag] }, { version: settings.version });
  };

  /** @param {string} label @param {() => void} onClick */
  const button = (label, onClick) => html`
    <button type="button" class="btn" data-size="s" disabled=${busy} onClick=${onClick}>
      ${label}
    </button>
  `;
  return html`
    <${Card}
      title=${name}
      note=${tag}
      label=${`${name} (${tag})`}
      end=${isOffered && html`<${Badge} tone="good">${isOwn ? t('Language of the shop') : t('Offered to buyers')}<//>`}>
      <div class="stack">
        <div class="line small" data-wrap data-gap="l">
          ${progress.map(({ area, translated, total }) => html`
            <span class=${translated ? '' : 'dim'}>${`${areaNames()[area] ?? area}${colon()}${translated} / ${total}`}</span>
          `)}
        </div>
        ${language.built_in && tag !== 'en' && html`<p class="small dim">${t('Translated by a language model')}</p>`}
        ${parent && html`
          <p class="small dim">${t('Missing texts come from {language}.', { language: shopLanguages[parent] ?? parent })}</p>
        `}
        <div class="line" data-wrap>
          ${may('settings:write') &&
            !isOwn &&
            button(isOffered ? t('Stop offering') : t('Offer to buyers'), () => run(toggleOffer, t('Saved')))}
          ${button(t('Download'), () => run(() => downloadTemplate(tag)))}
          ${may('settings:write') && isRemovable && button(t('Remove'), () => setRemoving(true))}
        </div>
        <${Reason} of=${problem} />
      </div>
      ${isRemoving && html`<${Remove} language=${language} onClose=${() => setRemoving(false)} />`}
    <//>
  `;
}

/** @param {{ language: Language, onClose: () => void }} props */
function Remove({ language: { tag, name }, onClose }) {
  const { busy, problem, run } = useWrite(onClose);
  return html`
    <${Confirm}
      title=${t('Remove the uploaded texts of {name}?', { name })}
      verb=${t('Remove')}
      ...${{ busy, problem, onClose }}
      onConfirm=${() => run(() => send('DELETE', `/languages/${tag}`).then(reloadWords), t('Deleted'))}>
      <p>${t('Download them first to keep a copy. Your own words and the translations of products stay.')}</p>
    <//>
  `;
}

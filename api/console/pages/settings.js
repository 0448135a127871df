import { send, useResource } from '../lib/api.js';
import { allCurrencies } from '../lib/currencies.js';
import { home, zone } from '../lib/format.js';
import { allLanguages, comma, shopLanguages, t } from '../lib/i18n.js';
import { href } from '../lib/router.js';
import { may, session } from '../lib/session.js';
import { html } from '../lib/ui.js';
import { Time } from '../components/basic.js';
import { useEditor } from '../components/edit.js';
import { Check, Select, Text } from '../components/fields.js';
import { Card, UnloadedCard } from '../components/page.js';
import { SettingsPage } from './settings/frame.js';
import { OrderNumbers } from './settings/order-numbers.js';

export default function Settings() {
  const { data: settings, error } = useResource('/settings');
  return html`
    <${SettingsPage} path="/settings">${settings ? html`<${General} settings=${settings} />` : html`<${UnloadedCard} error=${error} />`}<//>
  `;
}

/** @param {string | null} [code] */
const languageName = code => (code ? (shopLanguages[code] ?? code) : t('That of the country'));

/** @param {{ settings: import('../types').Settings }} props */
function General({ settings }) {
  const roundings = [
    ['HALF_UP', t('Up: 0.5 becomes 1')],
    ['HALF_DOWN', t('Down: 0.5 becomes 0')],
    ['HALF_EVEN', t('To even: 0.5 becomes 0, 1.5 becomes 2')],
  ];
  const editor = useEditor(settings, {
    path: '/settings',
    fields: [
      { name: 'name', label: t('Name of the shop') },
      { name: 'public_url', label: t('Public address of the shop') },
      { name: 'currency', label: t('Currency') },
      { name: 'time_zone', label: t('Time zone') },
      { name: 'rounding', label: t('Rounding') },
      { name: 'language', label: t('Language of the shop'), show: languageName },
      { name: 'further_languages', label: t('Further languages'), show: codes => codes?.map(languageName).join(comma()) },
      { name: 'drop_alerts', label: t('Tell staff about unusual drops') },
    ],
    send: async (changes, version) => {
      const saved = await send('PATCH', '/settings', changes, { version });
      zone.value = saved.time_zone;
      home.value = saved.currency;
      if (session.value) session.value = { ...session.value, shop: saved };
    },
  });
  const { values, set, fault } = editor;
  /** @type {string[]} */
  const further = values.further_languages ?? allLanguages.filter(one => one.offered_by_default).map(one => one.tag);
  // A colleague may have added a language since this tab has read the list.
  const codes = [...new Set([...Object.keys(shopLanguages), ...further])];
  /** @param {string} code @param {boolean} isOn */
  const offer = (code, isOn) => set({ further_languages: codes.filter(one => (one === code ? isOn : further.includes(one))) });
  const zones = Intl.supportedValuesOf('timeZone');
  return html`
    <fieldset class="beside even bare" disabled=${!may('settings:write')}>
      <${Card}
        title=${t('General')}
        end=${
          settings.updated_at && html`
            <span class="small faint">
              ${t('Updated')} <${Time} at=${settings.updated_at} />
            </span>
          `
        }>
        <div class="grid-2" data-wide>
          <${Text}
            label=${t('Name of the shop')}
            value=${values.name}
            fault=${fault('/name')}
            onInput=${(/** @type {string} */ name) => set({ name })}
          />
          <${Select}
            label=${t('Time zone')}
            value=${values.time_zone}
            fault=${fault('/time_zone')}
            help=${t('All staff see times in this zone.')}
            onInput=${(/** @type {string} */ time_zone) => set({ time_zone })}
            options=${[...new Set([values.time_zone, ...zones])].map(name => [name, name])}
          />
          <${Select}
            label=${t('Currency')}
            value=${values.currency}
            fault=${fault('/currency')}
            help=${t('For new prices and reports. Existing prices keep theirs.')}
            onInput=${(/** @type {string} */ currency) => set({ currency })}
            options=${allCurrencies(values.currency)}
          />
          <${Select}
            label=${t('Rounding')}
            value=${values.rounding}
            fault=${fault('/rounding')}
            help=${t('Of amounts that are not whole, such as 10% of 0.05.')}
            onInput=${(/** @type {string} */ rounding) => set({ rounding })}
            options=${roundings}
          />
          <${Text}
            type="url"
            label=${t('Public address of the shop')}
            placeholder="https://shop.example"
            value=${values.public_url ?? ''}
            fault=${fault('/public_url')}
            help=${t('Links in e-mails and other messages begin with it.')}
            onInput=${(/** @type {string} */ url) => set({ public_url: url || null })}
          />
          <${Check}
            look="switch"
            label=${t('Tell staff about unusual drops')}
            help=${t('When far fewer orders arrive than usual, or far more payments fail.')}
            value=${values.drop_alerts ?? true}
            fault=${fault('/drop_alerts')}
            onInput=${(/** @type {boolean} */ drop_alerts) => set({ drop_alerts })}
          />
        </div>
      <//>
      <${Card}
        title=${t('Languages of the storefront')}
        foot=${may('catalog:read') && html`<a href=${href('/shop/words/languages')}>${t('Add a language')}</a>`}>
        <div class="grid-2" data-wide>
          <${Select}
            label=${t('Language of the shop')}
            value=${values.language ?? ''}
            fault=${fault('/language')}
            help=${t(
              'German, French, Spanish and Japanese were translated by a language model. Your own texts appear as written.',
            )}
            onInput=${(/** @type {string} */ language) => set({ language: language || null })}
            options=${['', ...Object.keys(shopLanguages)].map(code => [code, languageName(code)])}
          />
          <div class="field" role="group" aria-labelledby="further-languages">
            <span class="label" id="further-languages">
              ${t('Further languages')}
            </span>
            ${codes.map(
              code =>
                code !== values.language && html`
                  <${Check}
                    label=${languageName(code)}
                    value=${further.includes(code)}
                    onInput=${(/** @type {boolean} */ isOn) => offer(code, isOn)}
                  />
                `,
            )}
          </div>
        </div>
      <//>
    </fieldset>
    <${OrderNumbers} />
    ${editor.view}
  `;
}

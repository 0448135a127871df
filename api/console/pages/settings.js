import { send, useResource } from '../lib/api.js';
import { allCurrencies } from '../lib/currencies.js';
import { home, zone } from '../../browser/lib/format.js';
import { allLanguages, comma, shopLanguages, t } from '../../browser/lib/i18n.js';
import { href } from '../../browser/lib/router.js';
import { may, session } from '../lib/session.js';
import { html } from '../../browser/lib/ui.js';
import { Time } from '../../browser/components/basic.js';
import { withInputs } from '../components/declared.js';
import { useEditor } from '../components/edit.js';
import { Check } from '../../browser/components/fields.js';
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

/** @param {{ settings: import('../../browser/types').Settings }} props */
function General({ settings }) {
  const roundings = [
    ['HALF_UP', t('Up: 0.5 becomes 1')],
    ['HALF_DOWN', t('Down: 0.5 becomes 0')],
    ['HALF_EVEN', t('To even: 0.5 becomes 0, 1.5 becomes 2')],
  ];
  const editor = useEditor(settings, {
    path: '/settings',
    fields: [
      { name: 'language', label: t('Language of the shop'), show: languageName },
      { name: 'further_languages', label: t('Further languages'), show: codes => codes?.map(languageName).join(comma()) },
    ],
    send: async (changes, version) => {
      const saved = await send('PATCH', '/settings', changes, { version });
      zone.value = saved.time_zone;
      home.value = saved.currency;
      if (session.value) session.value = { ...session.value, shop: { ...session.value.shop, ...saved } };
    },
  });
  const { values, field, input } = withInputs(editor, '/settings');
  const offered = field('further_languages', t('Further languages'));
  /** @type {string[]} */
  const further = offered.value ?? allLanguages.filter(one => one.offered_by_default).map(one => one.tag);
  // A colleague may have added a language since this tab has read the list.
  const codes = [...new Set([...Object.keys(shopLanguages), ...further])];
  /** @param {string} code @param {boolean} isOn */
  const offer = (code, isOn) => offered.onInput(codes.filter(one => (one === code ? isOn : further.includes(one))));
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
          ${input('name', t('Name of the shop'))}
          ${input('time_zone', t('Time zone'), {
            help: t('All staff see times in this zone.'),
            options: [...new Set([values.time_zone, ...zones])].map(name => [name, name]),
          })}
          ${input('currency', t('Currency'), {
            help: t('For new prices and reports. Existing prices keep theirs.'),
            options: allCurrencies(values.currency),
          })}
          ${input('rounding', t('Rounding'), {
            help: t('Of amounts that are not whole, such as 10% of 0.05.'),
            options: roundings,
          })}
          ${input('public_url', t('Public address of the shop'), {
            type: 'url',
            placeholder: 'https://shop.example',
            help: t('Links in e-mails and other messages begin with it.'),
          })}
          ${input('drop_alerts', t('Tell staff about unusual drops'), {
            help: t('When far fewer orders arrive than usual, or far more payments fail.'),
            value: values.drop_alerts ?? true,
          })}
        </div>
      <//>
      <${Card}
        title=${t('Languages of the storefront')}
        foot=${may('catalog:read') && html`<a href=${href('/shop/words/languages')}>${t('Add a language')}</a>`}>
        <div class="grid-2" data-wide>
          ${input('language', t('Language of the shop'), {
            value: values.language ?? '',
            help: t('Built-in languages other than English were translated by a language model.'),
            options: [...(settings.language ? [] : ['']), ...Object.keys(shopLanguages)].map(code => [
              code,
              languageName(code),
            ]),
          })}
          <div class="field" role="group" aria-labelledby="further-languages">
            <span class="label" id="further-languages">
              ${offered.label}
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

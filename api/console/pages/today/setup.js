// Setting up the shop: what the browser suggests, the request, and the dialog for a shop that is in use.

import { get, send } from '../../lib/api.js';
import { allCurrencies, CURRENCY_OF } from '../../lib/currencies.js';
import { home, zone } from '../../../browser/lib/format.js';
import { shopLanguages, t } from '../../../browser/lib/i18n.js';
import { countries } from '../../../browser/lib/regions.js';
import { session } from '../../lib/session.js';
import { html } from '../../../browser/lib/ui.js';
import { FormDialog } from '../../components/dialog-form.js';
import { Select, Text } from '../../../browser/components/fields.js';

/** @typedef {import('../../components/form.js').Binder} Binder */

/** @param {import('../../../browser/types').NewSetup} values */
export async function setUp(values) {
  // Without a language, the setup itself chooses only among those of release 0.8.
  const language = values.language || (await get(`/setup/proposal?country=${values.country}`)).body.language;
  const shop = await send('POST', '/setup', {
    ...values,
    language,
    public_url: values.public_url || undefined,
  });
  zone.value = shop.time_zone;
  home.value = shop.currency;
  if (session.value) session.value = { ...session.value, shop };
}

/** A shop with contents sees what its country's file would change. @param {import('../../../browser/types').NewSetup} values */
async function setUpAndCompare(values) {
  await setUp(values);
  location.hash = '#/settings/country?compare=1';
}

/** The zones of the largest cities of countries that have several. Browsers list a country's zones by name. */
const MAIN_ZONES = (
  'America/New_York America/Toronto America/Mexico_City America/Sao_Paulo America/Buenos_Aires America/Santiago ' +
  'Australia/Sydney Pacific/Auckland Asia/Jakarta Asia/Shanghai Europe/Moscow Europe/Madrid Europe/Lisbon Europe/Berlin'
).split(' ');

/** Returns the time zones of a country, if the browser knows them. @param {string} country @returns {string[]} */
const zonesOf = country => /** @type {any} */ (new Intl.Locale(`und-${country}`)).getTimeZones?.() ?? [];

const ownZone = () => Intl.DateTimeFormat().resolvedOptions().timeZone;

/** Returns the country of this browser. Its time zone says more than its language, which is American English in many places. */
export function likelyCountry() {
  const known = countries().map(([code]) => code);
  const spoken = navigator.languages
    .map(tag => new Intl.Locale(tag).maximize().region ?? '')
    .filter(code => known.includes(code));
  return [...spoken, ...known].find(code => zonesOf(code).includes(ownZone())) ?? spoken[0] ?? 'US';
}

/** Buyers cannot open an address of this computer, and the API accepts no other one without HTTPS. */
export const ownAddress = () => (location.protocol === 'https:' ? location.origin : '');

/** All time zones, first those of a country. @param {string} country @param {string} current */
export const zoneOptions = (country, current) =>
  [...new Set([...zonesOf(country), current, ...Intl.supportedValuesOf('timeZone')])].map(one => [one, one]);

/**
 * Returns the likeliest time zone of a shop: that of this browser, unless it lies in another country.
 * @param {string} country @param {string | null} [proposed]
 */
export function likelyZone(country, proposed) {
  const [own, zones] = [ownZone(), zonesOf(country)];
  return zones.includes(own) ? own : (proposed ?? zones.find(one => MAIN_ZONES.includes(one)) ?? zones[0] ?? own);
}

/** Currency and time zone follow the country, unless they were chosen to differ from it. @param {{ field: Binder }} props */
function Place({ field }) {
  const country = field('country', t('Country or region'));
  const currency = field('currency', t('Currency'));
  const timeZone = field('time_zone', t('Time zone'));
  const local = zonesOf(country.value);
  /** @param {string} code */
  const move = code => {
    country.onInput(code);
    if (currency.value === CURRENCY_OF[country.value]) currency.onInput(CURRENCY_OF[code]);
    if (!local.length || local.includes(timeZone.value)) timeZone.onInput(likelyZone(code));
  };
  return html`
    <${Select} ...${country} options=${countries()} onInput=${move} />
    <${Select}
      ...${currency}
      options=${allCurrencies(currency.value)}
      help=${t('For new prices and reports. Existing prices keep theirs.')}
    />
    <${Select} ...${timeZone} options=${zoneOptions(country.value, timeZone.value)} />
  `;
}

/** @param {{ of: import('../../../browser/types').Setup, onClose: () => void }} props */
export function SetupDialog({ of: { name, country, currency, time_zone, language, public_url, set_up_at }, onClose }) {
  return html`
    <${FormDialog}
      title=${t('Set up shop')}
      note=${t('This turns all protections on and test payments off. You can change each of them in the settings.')}
      verb=${t('Set up shop')}
      done=${t('Your shop is set up')}
      initial=${{
        name,
        country,
        currency,
        time_zone,
        language: set_up_at ? language : '',
        public_url: public_url ?? ownAddress(),
      }}
      required=${['name']}
      write=${setUpAndCompare}
      onClose=${onClose}>
      ${(/** @type {Binder} */ field) => html`
        <${Text} autofocus ...${field('name', t('Name of the shop'))} />
        <${Text}
          type="url"
          placeholder="https://shop.example"
          ...${field('public_url', t('Public address of the shop'))}
          help=${t('Links in e-mails and other messages begin with it.')}
        />
        <${Place} field=${field} />
        <${Select}
          ...${field('language', t('Language of the shop'))}
          options=${[['', t('That of the country')], ...Object.entries(shopLanguages)]}
          help=${t('Built-in languages other than English were translated by a language model.')}
        />
      `}
    <//>
  `;
}

// The file of the shop's country, and the duties toward consumers that it has turned on.

import { useResource } from '../../lib/api.js';
import { showForeign, showsForeign } from '../../lib/foreign.js';
import { t } from '../../../browser/lib/i18n.js';
import { placeName } from '../../../browser/lib/regions.js';
import { route } from '../../../browser/lib/router.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { DropFile } from '../../components/drop-file.js';
import { Check } from '../../../browser/components/fields.js';
import { UnloadedCard } from '../../components/page.js';
import { PictureField } from '../../components/picture-field.js';
import { Banner } from '../../components/state.js';
import { roleNames } from '../shop/page-words.js';
import { CountryNotes } from './country-notes.js';
import { CountryPreview, ruleNames } from './country-preview.js';
import { editorPage, FieldCard } from './frame.js';

const PATH = '/config/consumer-rules';
/** A larger file is not read, since the server would reject it. */
const FILE_BYTES_MAX = 200_000;
const NOTICE_URL =
  'https://commission.europa.eu/publications/practical-guidelines-and-high-resolution-vector-files-eu-notice-and-label-product-guarantees_en';
const NEW_RIGHT = { days: 14, return_days: 14, refunds_shipping: true, ends_on_working_day: true };

/** @param {import('../../components/form.js').Binder} field */
export const guaranteeField = field => html`
  <${PictureField}
    ...${field('guarantee_picture', t('Notice on the legal guarantee'))}
    help=${t('Upload the European Commission’s notice in your language, unchanged and in colour. The checkout shows it.')}
    prepare=${(/** @type {File} */ file) => Promise.resolve(file)}
  />
  <a class="link small" href=${NOTICE_URL} target="_blank" rel="noreferrer">
    ${t('Get the notice from the European Commission')}
  </a>
`;

function CountryFile() {
  const { data: applied, error } = useResource('/setup/country');
  const country = useResource('/config/trade').data?.country;
  const [preview, setPreview] = useState(/** @type {{ file?: object } | null} */ (route.value.query.compare ? {} : null));
  const [isUnreadable, setUnreadable] = useState(false);
  if (!applied || !country) return html`<${UnloadedCard} error=${error} />`;

  /** @param {File} picked */
  const read = async picked => {
    const text = picked.slice(0, FILE_BYTES_MAX).text();
    const file = await text.then(JSON.parse).catch(() => null);
    setUnreadable(!file);
    if (file) setPreview({ file });
  };
  const standing = applied.country
    ? t('Tax and the duties toward consumers were set from the country’s file.')
    : t('There is no file for your country. Enter your tax rates yourself, or upload one.');

  return html`
    <${FieldCard} title=${placeName(country)}>
      ${applied.has_update ? html`
        <${Banner} tone="warn" text=${t('There are rules for your country that you have not applied.')} />
      ` : html`
        <p>${standing}</p>
      `}
      ${(applied.has_update || applied.country) && html`
        <div class="btn-row">
          <button type="button" class="btn" data-kind=${applied.has_update ? 'main' : undefined} onClick=${() => setPreview({})}>
            ${t('Compare with the country’s file')}
          </button>
        </div>
      `}
      ${applied.country && html`<${CountryNotes} open sources=${applied.sources} omits=${applied.omits} />`}
      <details class="more small">
        <summary class="strong">${t('Upload a newer file')}</summary>
        <${DropFile} accept=".json" hint=${t('You see the changes before they apply.')} busy=${false} onPick=${read} />
      </details>
      ${isUnreadable && html`<${Banner} tone="bad" text=${t('This is no country file in JSON.')} />`}
    <//>
    ${preview && (preview.file || applied.has_update || applied.country) && html`
      <${CountryPreview} file=${preview.file} onClose=${() => setPreview(null)} />
    `}
  `;
}

/** @param {import('./frame.js').Editor} editor */
function Form({ values, field, input, set }) {
  const saved = useResource(PATH).data ?? values;
  const shows = (/** @type {unknown} */ value) => showsForeign.value || !!value;
  const names = ruleNames();
  const pages = { options: Object.entries(roleNames()) };
  const box = { box: true };

  return html`
    <div class="stack">
      <${CountryFile} />
      <${FieldCard} title=${t('Duties toward consumers')}>
        <${Check}
          label=${names.withdrawal}
          help=${t('Buyers withdraw with a form, without a reason or your approval.')}
          value=${!!values.withdrawal}
          onInput=${(/** @type {boolean} */ isOn) => set({ withdrawal: isOn ? (saved.withdrawal ?? NEW_RIGHT) : null })}
        />
        ${values.withdrawal && html`
          <div class="grid-2" data-wide>
            ${input('withdrawal/days', names.days)}
            ${input('withdrawal/return_days', names.return_days)}
          </div>
          ${input('withdrawal/refunds_shipping', names.refunds_shipping, box)}
          ${input('withdrawal/ends_on_working_day', names.ends_on_working_day, box)}
          ${values.withdrawal.ends_on_working_day && input('holidays', names.holidays, { lines: 3 })}
          ${shows(saved.withdrawal?.exceptions_need_confirmation) &&
            input('withdrawal/exceptions_need_confirmation', names.exceptions_need_confirmation, box)}
        `}
        ${shows(saved.prior_price_days) &&
          input('prior_price_days', names.prior_price_days, {
            help: t('A sale crosses out the lowest price of these days. If empty, it crosses out the regular price.'),
          })}
        ${shows(saved.unit_prices) && input('unit_prices', names.unit_prices, box)}
        ${input('price_note', names.price_note, box)}
        ${input('delivery_times', names.delivery_times, box)}
        ${shows(saved.product_safety) && input('product_safety', names.product_safety, box)}
        ${shows(saved.guarantee_notice) && input('guarantee_notice', names.guarantee_notice, box)}
        ${(values.guarantee_notice || values.guarantee_picture) && guaranteeField(field)}
      <//>
    </div>
    <div class="stack">
      <${FieldCard} title=${t('Legal pages')}>
        ${input('required_pages', names.required_pages, pages)}
        ${input('confirmation_pages', names.confirmation_pages, pages)}
      <//>
      <${FieldCard} title=${t('In this browser')}>
        <${Check}
          look="switch"
          label=${t('Show settings of other countries')}
          help=${t('Their duties, payment methods, carriers and message services.')}
          value=${showsForeign.value}
          onInput=${showForeign}
        />
      <//>
    </div>
  `;
}

export default editorPage(Form, PATH);

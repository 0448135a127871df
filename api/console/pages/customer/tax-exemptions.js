// The places in which a customer pays no tax.

import { send } from '../../lib/api.js';
import { now, time } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { placeName } from '../../../browser/lib/regions.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Tool } from '../../../browser/components/basic.js';
import { useSetting } from '../../components/choices.js';
import { FormDialog } from '../../components/dialog-form.js';
import { Select, Text } from '../../../browser/components/fields.js';
import { AddButton, Moment } from '../../components/inputs.js';
import { Card } from '../../components/page.js';

/** @param {string} end */
const endText = end =>
  Date.parse(end) <= now.value
    ? t('Expired')
    : t('Valid until {date}', { date: time(Date.parse(end) - 1, { dateStyle: 'medium' }) });

/** Returns the places in which the shop charges tax. @param {any} policy @param {string} home @returns {string[]} */
function taxedPlaces({ members, collects_in, needs_registration }, home) {
  const registered = collects_in.map((/** @type {any} */ one) => one.place);
  return [...new Set(needs_registration ? [...registered, home] : [home, ...registered, ...members])];
}

/** @param {{ customer: import('../../../browser/types').Customer }} props */
export function TaxExemptions({ customer: { id, registration, tax_exemptions: all = [] } }) {
  const [isAdding, setAdding] = useState(false);
  const [removing, remove] = useState(/** @type {any} */ (null));
  const policy = useSetting('/config/tax')?.policy;
  const home = useSetting('/config/trade')?.country;
  const mayAdd = !!policy && !!home && registration !== 'GUEST' && may('customers:write');
  if (!all.length && !mayAdd) return null;

  const places = mayAdd ? taxedPlaces(policy, home) : [];
  /** @param {string} place @param {object[]} added */
  const replace = (place, ...added) =>
    send('PATCH', `/customers/${id}`, { tax_exemptions: [...added, ...all.filter(one => one.place !== place)] });
  return html`
    <${Card}
      flush
      title=${t('Tax exemptions')}
      end=${mayAdd && html`<${AddButton} onClick=${() => setAdding(true)}>${t('Record')}<//>`}>
      ${!all.length && html`<p class="card-part small dim">${t('No exemptions')}</p>`}
      ${all.map(one => html`
        <div class="card-part line" key=${one.place}>
          <span class="two-lines">
            <b class="strong">${placeName(one.place)}</b>
            <small class="dim">${one.certificate}</small>
            ${one.ends_at && html`<small class="dim">${endText(one.ends_at)}</small>`}
          </span>
          ${may('customers:write') && html`
            <span class="end line">
              <${Tool} kind="quiet" icon="trash-2" label=${t('Delete exemption')} onClick=${() => remove(one)} />
            </span>
          `}
        </div>
      `)}
    <//>
    ${isAdding && html`
      <${FormDialog}
        title=${t('New tax exemption')}
        note=${t('It applies to new orders, and replaces an earlier one for the same place. Keep the certificate.')}
        initial=${{ place: places[0] }}
        required=${['certificate']}
        write=${(/** @type {any} */ values) => replace(values.place, values)}
        onClose=${() => setAdding(false)}>
        ${(/** @type {import('../../components/form.js').Binder} */ field) => html`
          <${Select} ...${field('place', t('Exempt in'))} options=${places.map(code => [code, placeName(code)])} />
          <${Text} ...${field('certificate', t('Certificate number'))} maxlength="80" />
          <${Moment} end ...${field('ends_at', t('Ends'))} />
        `}
      <//>
    `}
    ${removing && html`
      <${FormDialog}
        danger
        title=${t('Delete exemption')}
        note=${placeName(removing.place)}
        verb=${t('Delete')}
        done=${t('Deleted')}
        write=${() => replace(removing.place)}
        onClose=${() => remove(null)}
      />
    `}
  `;
}

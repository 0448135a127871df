// The rules of after-sales cases: who approves them, their deadlines, and which are flagged.

import { caseKinds } from '../../../browser/lib/fulfilment.js';
import { t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { html } from '../../../browser/lib/ui.js';
import { Check } from '../../../browser/components/fields.js';
import { Card } from '../../components/page.js';
import { editorPage, FieldCard } from './frame.js';

/** @param {import('./frame.js').Editor} editor */
function Form({ values, input, set }) {
  return html`
    <div class="stack">
      <${FieldCard} title=${t('Returns')}>
        ${input('return_address', t('Return address'), {
          lines: 3,
          placeholder: t('The address on your invoices, or your contact address'),
          help: t('Buyers see it when their return or exchange is approved. Include a name and a phone number.'),
        })}
        <${Check}
          label=${t('Promise a return period from the day of delivery')}
          value=${!!values.return_window}
          onInput=${(/** @type {boolean} */ on) => set({ return_window: on ? '14d' : null })}
        />
        ${values.return_window && html`
          <div class="grid-2" data-wide>
            ${input('return_window', t('Return period'), {
              onInput: (/** @type {string} */ text) => set({ return_window: text }),
              help: t('It applies even if the order is closed automatically before then.'),
            })}
          </div>
        `}
        ${input('private_photos', t('Buyers’ photos are private'), {
          box: true,
          help: t('They open only with the link in their case.'),
        })}
      <//>
      <${FieldCard} title=${t('Approval')}>
        <div class="grid-2" data-wide>
          ${input('support_limit_minor', t('Support may approve up to'), {
            help: t('Earlier refunds of the order count too. Larger sums need somebody who may give refunds.'),
          })}
          ${input('support_daily_limit_minor', t('Daily limit for support'), { help: t('For each person, over all orders.') })}
        </div>
        ${input('auto_approve_types', t('Approve automatically'), {
          options: Object.entries(caseKinds()).map(([type, { title }]) => [type, title]),
        })}
        ${values.auto_approve_types.length > 0 && html`
          <div class="grid-2" data-wide>
            ${input('auto_approve_max_minor', t('Approve automatically up to'))}
          </div>
        `}
        <${Check}
          label=${t('A person decides every refund for shipped items that the buyer keeps')}
          value=${values.auto_approve_shipped === false}
          onInput=${(/** @type {boolean} */ on) => set({ auto_approve_shipped: !on })}
        />
        ${input('shortfalls_held', t('Orders wait if a benefit is no longer earned'), {
          box: true,
          help: t(
            'Such as a quantity price after a partial withdrawal, the reward for a cancelled order, or a disputed gift card. You decide whether the buyer keeps it.',
          ),
        })}
      <//>
      <${Card}
        title=${t('Flag for review')}
        foot=${t('Flagged cases are never approved automatically. Reused photos and incomplete returns are always flagged.')}>
        <div class="grid-2" data-wide>
          ${input('flag_cases_per_month', t('Cases of one buyer in a month'))}
          ${input('flag_rate_bps', t('Share of a buyer’s orders with cases'))}
        </div>
      <//>
    </div>
    <${FieldCard} title=${t('Deadlines')}>
      ${input('decide_within', t('Respond to requests within'))}
      ${input('return_within', t('Buyers send items back within'), {
        help: t('A parcel that then takes longer than this becomes a task.'),
      })}
      ${input('close_after', t('Close finished cases after'), { help: t('Until then, a rejection can be appealed.') })}
      <p class="small dim">
        ${t('Buyers can make requests until their order is closed.')}${' '}
        <a href=${href('/settings/checkout')}>${t('Change this period')}</a>
      </p>
    <//>
  `;
}

export default editorPage(Form, '/config/aftersales');

// One flash sale. Its figures follow the orders as they arrive.

import { useResource } from '../lib/api.js';
import { home, number } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { href } from '../../browser/lib/router.js';
import { html } from '../../browser/lib/ui.js';
import { Check } from '../../browser/components/fields.js';
import { Count, Minor } from '../components/inputs.js';
import { Card, Figure } from '../components/page.js';
import { gauge, NameFields, RulePage, ScheduleFields } from '../components/rule.js';
import { SkuFinder, SkuLabel, useSkus } from '../components/skus.js';
import { RehearsalCard, RehearseButton } from './flash-sale/rehearsal.js';

/** @param {{ id: string }} props */
export default function FlashSale({ id }) {
  const blank = {
    name: '',
    currency: home.value,
    per_user_cap: 1,
    released_on_cancel: true,
    queue: false,
    admissions_per_second: 50,
  };
  return html`
    <${RulePage}
      path="/flash-sales"
      id=${id}
      list=${t('Flash sales')}
      untitled=${t('New flash sale')}
      blank=${blank}
      form=${Form}
      action=${RehearseButton}
    />
  `;
}

/** @param {import('../components/rule.js').RuleForm} form */
function Form({ rule, values, field, set, locked }) {
  const sku = useSkus(values.sku_id ? [values.sku_id] : [])[values.sku_id];
  const { data: usage } = useResource(rule.id && `/flash-sales/${rule.id}/usage`);
  const { label, fault } = field('sku_id', t('Product'));
  return html`
    ${rule.id && html`
      <div class="figures">
        <${Figure}
          name=${t('Sold')}
          value=${usage ? number(usage.sold) : '…'}
          note=${t('including unpaid orders')}
          spark=${usage && gauge(usage.sold, rule.quota)}
        />
        <${Figure} name=${t('Remaining')} value=${usage ? number(usage.left) : '…'} note=${t('of {all}', { all: rule.quota })} />
        <${Figure} name=${t('Stock')} value=${sku ? number(sku.available) : '…'} href=${href(`/stock/${rule.sku_id}`)} />
      </div>
      <${RehearsalCard} id=${rule.id} locked=${locked} />
    `}
    <fieldset class="beside bare" disabled=${locked}>
      <div class="stack">
        <${Card} title=${t('Offer')}>
          <div class="stack">
            <${NameFields} field=${field} help=${t('Shown to buyers in the cart.')} />
            ${!rule.id && html`
              <${SkuFinder}
                label=${label}
                fault=${fault}
                onPick=${(/** @type {import('../../browser/types').StockLevel} */ one) =>
                  set({ sku_id: one.sku_id, currency: one.price.currency })
                }
              />
            `}
            ${values.sku_id && html`<${SkuLabel} of=${sku} />`}
            <div class="inputs">
              <${Minor} currency=${values.currency} ...${field('price_minor', t('Flash sale price'))} />
              <${Count} ...${field('quota', t('Units at this price'))} help=${t('After that, the usual price applies.')} />
              <${Count} ...${field('per_user_cap', t('Units per customer'))} placeholder=${t('No limit')} />
            </div>
            <${Check} ...${field('released_on_cancel', t('Units that are cancelled before shipping go on sale again'))} />
          </div>
        <//>
        <${Card} title=${t('Schedule')}>
          <${ScheduleFields} field=${field} />
        <//>
      </div>
      <${Card} title=${t('Queue')}>
        <div class="stack">
          <${Check}
            look="switch"
            ...${field('queue', t('Let buyers queue'))}
            help=${t('For a large rush: first come, first served. Buyers have to sign in.')}
          />
          ${values.queue && html`<${Count} ...${field('admissions_per_second', t('Buyers admitted per second'))} />`}
        </div>
      <//>
    </fieldset>
  `;
}

// The shop's own reasons to reject an order, or some payment methods for it.

import { send, useList } from '../../lib/api.js';
import { comma, t } from '../../../browser/lib/i18n.js';
import { isInUse } from '../../lib/places.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Tool } from '../../../browser/components/basic.js';
import { useSetting } from '../../components/choices.js';
import { FormDialog } from '../../components/dialog-form.js';
import { Select, Text } from '../../../browser/components/fields.js';
import { AddButton, Choices } from '../../components/inputs.js';
import { Card, UnloadedCard } from '../../components/page.js';
import { methodName } from '../../components/payments.js';
import { RemoveRule, RuleBadge } from '../../components/rule.js';
import { languageOptions, useShopLanguages } from '../../components/translations.js';
import { ConditionEditor } from '../conditions/editor.js';
import { SettingsPage } from './frame.js';

/** @typedef {import('../../../browser/types').CheckoutRule} Rule */

const PATH = '/checkout-rules';
/** @type {Partial<Rule>} */
const BLANK = { reject_if: 'cart.subtotal_minor < null', payment_methods: [], applies_to: 'VISITORS', status: 'ACTIVE' };

export default function CheckoutRules() {
  const { data, error } = useList(PATH);
  const [edited, edit] = useState(/** @type {Partial<Rule> | null} */ (null));
  const [removed, remove] = useState(/** @type {Rule | null} */ (null));
  const mayWrite = may('settings:write');

  /** @param {Rule} rule */
  const row = rule => html`
    <li class="card-part line" key=${rule.id}>
      <div>
        <p>${rule.message}</p>
        <p class="small dim">
          ${rule.payment_methods.length
            ? t('Rejects {methods}', { methods: rule.payment_methods.map(methodName).join(comma()) })
            : t('Rejects the order')}
        </p>
      </div>
      <span class="push">
        <${RuleBadge} of=${rule} />
      </span>
      ${mayWrite && html`
        <${Tool} kind="quiet" icon="pencil" label=${t('Edit {name}', { name: rule.message })} onClick=${() => edit(rule)} />
        <${Tool} kind="quiet" icon="trash-2" label=${t('Remove {name}', { name: rule.message })} onClick=${() => remove(rule)} />
      `}
    </li>
  `;

  return html`
    <${SettingsPage} path=${PATH}>
      ${data ? html`
        <${Card}
          flush
          title=${t('Checkout rules')}
          note=${t('For example a minimum order, no knives to one country, or no cash on delivery for a first order.')}
          end=${mayWrite && html`<${AddButton} onClick=${() => edit(BLANK)}>${t('New rule')}<//>`}>
          ${data.data.length ? html`<ul>${data.data.map(row)}</ul>` : html`<p class="card-part dim">${t('No rules yet')}</p>`}
        <//>
      ` : html`
        <${UnloadedCard} error=${error} />
      `}
      ${edited && html`<${Editor} of=${edited} onClose=${() => edit(null)} />`}
      ${removed && html`
        <${RemoveRule} path=${`${PATH}/${removed.id}`} of=${{ ...removed, name: removed.message }} onClose=${() => remove(null)} />
      `}
    <//>
  `;
}

/** @param {{ of: Partial<Rule>, onClose: () => void }} props */
function Editor({ of, onClose }) {
  const { further } = useShopLanguages();
  const offered = useSetting('/config/checkout')?.payment_methods ?? [];
  const methods = [...new Set([...offered, ...(isInUse('GIFT_CARDS') ? ['gift_card'] : []), ...(of.payment_methods ?? [])])];

  /** @param {Rule} values */
  const write = ({ reject_if, message, payment_methods, applies_to, status, translations = {} }) => {
    const texts = Object.entries(translations).map(([tag, own]) => [tag, own.message ? own : null]);
    const body = { reject_if, message, payment_methods, applies_to, status, translations: Object.fromEntries(texts) };
    return of.id ? send('PATCH', `${PATH}/${of.id}`, body, { version: of.version }) : send('POST', PATH, body);
  };

  return html`
    <${FormDialog} size="l" title=${t('Checkout rule')} initial=${of} required=${['reject_if', 'message']} ...${{ write, onClose }}>
      ${(/** @type {import('../../components/form.js').Binder} */ field) => html`
        <${ConditionEditor}
          place="CHECKOUT_RULE"
          ...${field('reject_if', t('Reject if'))}
          help=${t('For a condition on products, one item in the cart is enough.')}
        />
        <${Choices}
          ...${field('payment_methods', t('Reject only these payment methods'))}
          options=${methods.map(one => [one, methodName(one)])}
          help=${t('If none is ticked, the whole order is rejected.')}
        />
        <${Text} ...${field('message', t('Reason for the buyer'))} />
        <div class="grid-2">
          <${Select}
            ...${field('applies_to', t('Applies to'))}
            options=${[
              ['VISITORS', t('Customers and guests')],
              ['ALL', t('Also staff, programs and restocks')],
            ]}
          />
          <${Select}
            ...${field('status', t('Status'))}
            options=${[
              ['ACTIVE', t('Live')],
              ['PAUSED', t('Paused')],
            ]}
          />
          ${languageOptions(further).map(([tag, name]) => html`
            <${Text}
              key=${tag}
              lang=${tag}
              ...${field(`translations/${tag}/message`, t('Reason ({language})', { language: name }))}
            />
          `)}
        </div>
      `}
    <//>
  `;
}

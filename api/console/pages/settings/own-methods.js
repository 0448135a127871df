// The payment methods that the shop defines, with an app or without.

import { send, useList } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Button } from '../../components/actions.js';
import { Badge, Tool } from '../../../browser/components/basic.js';
import { readOwnMethods, useSetting } from '../../components/choices.js';
import { FormDialog } from '../../components/dialog-form.js';
import { useWrite } from '../../components/edit.js';
import { Text } from '../../../browser/components/fields.js';
import { Optional } from '../../components/inputs.js';
import { Card, UnloadedCard } from '../../components/page.js';
import { Empty, Reason } from '../../components/state.js';
import { languageOptions, useShopLanguages } from '../../components/translations.js';
import { offerAtCheckout } from './payments.js';

/** @typedef {import('../../../browser/types').App} App */
/** @typedef {import('../../../browser/types').OwnPaymentMethod} Method */

const PATH = '/payment-methods';

/** @param {{ apps: App[] }} props */
export function OwnMethods({ apps }) {
  const { data, error } = useList(PATH);
  const offered = useSetting('/config/checkout')?.payment_methods;
  const [edited, edit] = useState(/** @type {Partial<Method> | null} */ (null));
  const { problem, run } = useWrite();
  if (!data) return html`<${UnloadedCard} error=${error} />`;

  const canWrite = may('settings:write');
  const add = canWrite && html`
    <${Button} icon="plus" size="s" onClick=${() => edit({})}>
      ${t('New payment method')}
    <//>
  `;
  /** @param {Method} one */
  const row = one => {
    const app = apps.find(({ id }) => id === one.app_id);
    const isOffered = offered?.includes(one.code);
    return html`
      <div class="card-part line" data-wrap role="group" aria-label=${one.label} key=${one.id}>
        <span class="two-lines">
          <b class="strong">${one.label}</b>
          <small class="faint">
            ${one.code} · ${app?.name ?? t('You confirm the money')}
          </small>
        </span>
        ${isOffered && app?.status !== 'DISABLED' && html`<${Badge} tone="good">${t('Enabled')}<//>`}
        ${canWrite && html`
          <span class="end line">
            ${isOffered === false && html`
              <${Button} icon="check" size="s" onClick=${() => run(() => offerAtCheckout(one.code), t('Saved'))}>
                ${t('Offer at checkout')}
              <//>
            `}
            <${Tool} kind="quiet" icon="pencil" label=${t('Edit {name}', { name: one.label })} onClick=${() => edit(one)} />
          </span>
        `}
      </div>
    `;
  };
  return html`
    <${Card} title=${t('Own payment methods')} end=${add} flush>
      ${!data.data.length && html`
        <${Empty} icon="banknote" title=${t('No own methods yet')}>
          ${t('Offer a payment app, or a way to pay that you confirm yourself, such as a cheque.')}
        <//>
      `}
      ${data.data.map(row)}
    <//>
    <${Reason} of=${problem} />
    ${edited && html`<${Editor} of=${edited} apps=${apps} onClose=${() => edit(null)} />`}
  `;
}

/** @param {{ label?: string | null, instructions?: string | null }} [texts] */
const textsOf = texts => ({ label: texts?.label || null, instructions: texts?.instructions || null });

/** @param {{ of: Partial<Method>, apps: App[], onClose: () => void }} props */
function Editor({ of, apps, onClose }) {
  const { further } = useShopLanguages();
  const options = apps.filter(one => one.capabilities.includes('PAYMENTS')).map(one => [one.id, one.name]);
  /** @param {Method} values */
  const write = async values => {
    const translations = Object.fromEntries(
      Object.entries(values.translations ?? {}).map(([tag, texts]) => [tag, textsOf(texts)]),
    );
    const body = { ...textsOf(values), translations };
    if (of.id) await send('PATCH', `${PATH}/${of.id}`, body, { version: of.version });
    else await send('POST', PATH, { ...body, app_id: values.app_id });
    await readOwnMethods();
  };

  return html`
    <${FormDialog} title=${of.label ?? t('New payment method')} initial=${of} required=${['label']} write=${write} onClose=${onClose}>
      ${(/** @type {import('../../components/form.js').Binder} */ field) => html`
        <${Text} autofocus ...${field('label', t('Name'))} />
        ${!of.id && html`<${Optional} ...${field('app_id', t('App'))} none=${t('You confirm the money')} options=${options} />`}
        <${Text}
          lines=${3}
          ...${field('instructions', t('How to pay'))}
          help=${t('The checkout shows the first line. Without an app, the order and its e-mail show all.')}
        />
        ${languageOptions([...new Set([...Object.keys(of.translations ?? {}), ...further])]).map(([tag, language]) => html`
          <${Text} ...${field(`translations/${tag}/label`, `${t('Name')} · ${language}`)} />
          <${Text} lines=${2} ...${field(`translations/${tag}/instructions`, `${t('How to pay')} · ${language}`)} />
        `)}
      `}
    <//>
  `;
}

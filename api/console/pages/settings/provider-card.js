// The accounts at one payment provider or tracking service.

import { send } from '../../lib/api.js';
import { time } from '../../../browser/lib/format.js';
import { lang, t } from '../../../browser/lib/i18n.js';
import { isInUse } from '../../lib/places.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Badge, Tool } from '../../../browser/components/basic.js';
import { useWrite } from '../../components/edit.js';
import { AddButton } from '../../components/inputs.js';
import { Card, Pairs } from '../../components/page.js';
import { copyable } from '../../components/payments.js';
import { Banner } from '../../components/state.js';
import { EditAccount } from './provider-account.js';

/** @typedef {import('../../../browser/types').ProviderAccount} Account */

/** @param {string[]} codes */
function unprovenText(codes) {
  /** @type {Record<string, string>} */
  const names = {
    CALLBACKS: t('that its notifications reach the shop'),
    PRODUCTS: t('that your contract includes each way to pay'),
    PAYOUTS: t('that it pays out to agents'),
    WAYBILLS: t('that it issues waybills and labels'),
  };
  const list = new Intl.ListFormat(lang.value).format(codes.map(code => names[code]));
  return t('Not tested: {list}. Try it with a real order.', { list });
}

/**
 * The children are shown while an account is active.
 * @param {{ service: import('./provider-account.js').Service, all: Account[], children?: any }} props
 */
export function ProviderCard({ service, all, children }) {
  const { provider, path, name, help } = service;
  const accounts = all.filter(one => one.provider === provider);
  const [editing, edit] = useState(/** @type {{ old?: Account } | null} */ (null));
  const checking = useWrite(() => {});
  const [unproven, setUnproven] = useState(/** @type {string[]} */ ([]));
  const isActive = accounts.some(one => one.status === 'ACTIVE');
  const mayWrite = may('providers:write');
  const check = (/** @type {Account} */ { id }) => {
    setUnproven([]);
    const test = () =>
      send('POST', `${path}/${id}/check`, {}, { retries: 0 }).then(({ unproven = [] }) =>
        setUnproven(unproven.filter((/** @type {string} */ code) => code !== 'PAYOUTS' || isInUse('AGENTS'))),
      );
    return checking.run(test, t('{name} accepts the keys', { name }));
  };
  return html`
    <${Card} title=${name} end=${mayWrite && !isActive && html`<${AddButton} onClick=${() => edit({})}>${t('Connect')}<//>`}>
      <div class="stack">
        <p class="small dim">${help}</p>
        ${accounts.map(one => html`
          <${AccountFacts} key=${one.id} of=${one}>
            ${mayWrite && html`
              <button
                type="button"
                class="btn"
                data-size="s"
                disabled=${checking.busy}
                aria-busy=${checking.busy}
                onClick=${() => check(one)}>
                ${t('Test connection')}
              </button>
              <${Tool} icon="pencil" label=${t('Edit {name}', one)} onClick=${() => edit({ old: one })} />
            `}
          <//>
        `)}
        ${checking.problem && html`
          <${Banner}
            tone="bad"
            text=${t('The keys are saved, but the test call to {name} failed.', { name })}
            detail=${checking.problem.body?.detail}
          />
        `}
        ${unproven.length > 0 && html`<${Banner} text=${unprovenText(unproven)} />`}
        ${isActive && children}
      </div>
    <//>
    ${editing && html`
      <${EditAccount}
        service=${service}
        old=${editing.old}
        onSaved=${(/** @type {Account} */ saved) => saved.status === 'ACTIVE' && check(saved)}
        onClose=${() => edit(null)}
      />
    `}
  `;
}

/** @param {{ of: Account, children: any }} props */
function AccountFacts({ of: account, children }) {
  const fault = {
    OK: '',
    EXPIRED: t('A certificate has expired. Replace it to accept payments again.'),
    UNREADABLE: t('This cluster can’t decrypt the keys, as happens after a restore. Enter them again.'),
  }[account.keys_status];
  return html`
    <hr />
    <div class="line" data-wrap>
      <b class="strong cut">${account.name}</b>
      <${Badge} tone=${account.status === 'ACTIVE' ? 'good' : ''} of=${account.status}>
        ${account.status === 'ACTIVE' ? t('In use') : t('Disabled')}
      <//>
      <span class="end line">${children}</span>
    </div>
    <${Pairs}
      of=${[
        account.callback_url && [t('Callback address'), copyable(account.callback_url)],
        account.keys_expire_at && [t('Certificate expires'), time(account.keys_expire_at, { dateStyle: 'medium' })],
      ]}
    />
    ${account.provider === 'stripe' && html`
      <p class="small dim">${t('At Stripe, set the URL of your webhook endpoint to this address.')}</p>
    `}
    ${account.provider === 'paypal' && html`
      <p class="small dim">${t('The shop registers this address at PayPal by itself. It must begin with https://.')}</p>
    `}
    ${fault && html`<${Banner} tone="bad" text=${fault} />`}
  `;
}

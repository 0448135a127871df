// The identity providers at which staff or customers sign in.

import { send, useList, useResource } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Copy } from '../../../browser/components/basic.js';
import { FormDialog } from '../../components/dialog-form.js';
import { useWrite } from '../../components/edit.js';
import { Check, Text } from '../../../browser/components/fields.js';
import { ActionDialog } from '../../components/overlay.js';
import { Card } from '../../components/page.js';
import { Banner } from '../../components/state.js';

/** @typedef {import('../../../browser/types').IdentityProvider} Provider */

/** @param {{ forCustomers?: boolean }} props */
export function IdentityProviders({ forCustomers = false }) {
  /** @type {Provider[]} */
  const all = useList('/identity-providers').data?.data ?? [];
  const providers = all.filter(one => !!one.for_customers === forCustomers);

  const shop = useResource(forCustomers && '/settings').data;
  const ofStaff = useResource(!forCustomers && '/auth/oidc/providers').data?.redirect_uri;
  const ofCustomers = shop?.public_url ? `${shop.public_url}/account` : null;
  const address = shop ? ofCustomers : ofStaff;

  const [editing, setEditing] = useState(/** @type {Partial<Provider> | null} */ (null));
  const [removing, setRemoving] = useState(/** @type {Provider | null} */ (null));
  const { problem, run } = useWrite(() => {});
  /** @param {Provider} one */
  const check = one =>
    void run(() => send('POST', `/identity-providers/${one.id}/check`, undefined, { retries: 0 }), t('The provider responds'));
  /** @param {string} label @param {() => void} onClick */
  const button = (label, onClick) =>
    may('staff:write') && html`
      <button type="button" class="btn" data-size="s" onClick=${onClick}>
        ${label}
      </button>
    `;
  return html`
    <${Card}
      title=${t('Single sign-on')}
      end=${address && button(t('Add'), () => setEditing(forCustomers ? { for_customers: true } : {}))}>
      <div class="stack">
        <p class="small dim">
          ${forCustomers
            ? t('Customers can sign in with an account at Google or your own provider, through OpenID Connect.')
            : t('Staff can sign in with their company account, through OpenID Connect. Add them under Staff first.')}
        </p>
        ${address === null && html`
          <${Banner} text=${t('Enter the shop’s address first.')}>
            <a href=${href('/settings')}>${t('General')}</a>
          <//>
        `}
        ${providers.map(one => html`
          <div class="line" data-wrap key=${one.id}>
            <span class="two-lines">
              <b class="strong">${one.name}</b>
              <small class="faint">${new URL(one.issuer).host}</small>
            </span>
            <span class="end line">
              ${button(t('Check connection'), () => check(one))}
              ${button(t('Edit'), () => setEditing(one))}
              ${button(t('Delete'), () => setRemoving(one))}
            </span>
          </div>
        `)}
        ${problem && html`<${Banner} tone="bad" text=${[problem.message, problem.body?.detail].filter(Boolean).join(': ')} />`}
      </div>
      ${editing && html`<${EditProvider} old=${editing} address=${address} onSaved=${check} onClose=${() => setEditing(null)} />`}
      ${removing && html`<${DeleteProvider} provider=${removing} onClose=${() => setRemoving(null)} />`}
    <//>
  `;
}

/** @param {{ provider: Provider, onClose: () => void }} props */
function DeleteProvider({ provider: { id, name, version, for_customers }, onClose }) {
  const { busy, problem, run } = useWrite(onClose);
  const [isAccepted, setAccepted] = useState(false);
  /** @type {string[] | undefined} */
  const dependent = problem?.body?.details?.customer_ids;
  const remove = () => send('DELETE', `/identity-providers/${id}${isAccepted ? '?force=true' : ''}`, undefined, { version });
  return html`
    <${ActionDialog}
      danger
      title=${t('Delete {name}?', { name })}
      verb=${t('Delete')}
      ready=${!dependent || isAccepted}
      problem=${dependent ? null : problem}
      onRun=${() => run(remove, t('Deleted'))}
      ...${{ busy, onClose }}>
      ${dependent ? html`
        <${Banner}
          tone="warn"
          text=${t(
            'Some customers have no other way to sign in. They need an e-mail address in their profile, and the shop must send e-mails.',
          )}
        />
        <div class="stack" data-gap="s">
          ${dependent.map(one => html`
            <${DependentCustomer} key=${one} id=${one} />
          `)}
        </div>
        <${Check} label=${t('Lock them out until I add this provider again')} value=${isAccepted} onInput=${setAccepted} />
      ` : html`
        <p>
          ${for_customers
            ? t('Customers who sign in only there must reset their password.')
            : t('People who sign in there will need their password.')}
        </p>
      `}
    <//>
  `;
}

/** @param {{ id: string }} props */
function DependentCustomer({ id }) {
  const customer = useResource(`/customers/${id}`).data;
  return html`<a href=${href(`/customers/${id}`)}>${customer?.name || id}</a>`;
}

/** @param {{ old: Partial<Provider>, address: string, onSaved: (saved: Provider) => void, onClose: () => void }} props */
function EditProvider({ old, address, onSaved, onClose }) {
  /** @param {Record<string, string>} values */
  const write = ({ name, issuer, client_id, client_secret }) => {
    const body = { name, client_id, client_secret: client_secret || undefined };
    const saved = old.id
      ? send('PATCH', `/identity-providers/${old.id}`, body, { version: old.version })
      : send('POST', '/identity-providers', { ...body, issuer, for_customers: old.for_customers });
    return saved.then(onSaved);
  };
  return html`
    <${FormDialog}
      title=${t('Identity provider')}
      initial=${old}
      required=${['name', 'issuer', 'client_id']}
      write=${write}
      onClose=${onClose}>
      ${(/** @type {import('../../components/form.js').Binder} */ field) => html`
        <p class="small dim">${t('Register a web application at the provider, with this redirect address:')}</p>
        <div class="line">
          <code class="code secret">${address}</code>
          <${Copy} text=${address} />
        </div>
        <${Text} ...${field('name', t('Name'))} autofocus help=${t('Shown on the sign-in page.')} />
        <${Text}
          ...${field('issuer', t('Issuer URL'))}
          disabled=${!!old.id}
          placeholder="https://id.example.com"
          help=${t('For Microsoft Entra, add the optional claims email and xms_edov to the ID token.')}
        />
        <${Text} ...${field('client_id', t('Client ID'))} autocomplete="off" />
        <${Text}
          ...${field('client_secret', t('Client secret'))}
          type="password"
          autocomplete="new-password"
          help=${old.id && t('Empty: the stored secret stays.')}
        />
      `}
    <//>
  `;
}

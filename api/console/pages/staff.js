// People who may sign in, and keys for programs.

import { get, refresh, send, useList, useResource } from '../lib/api.js';
import { fromShopTime } from '../../browser/lib/format.js';
import { comma, t } from '../../browser/lib/i18n.js';
import { isInUse } from '../lib/places.js';
import { may, session } from '../lib/session.js';
import { href } from '../../browser/lib/router.js';
import { html, useState } from '../../browser/lib/ui.js';
import { Badge, Icon, Time } from '../../browser/components/basic.js';
import { FormDialog } from '../components/dialog-form.js';
import { tidy, useWrite } from '../components/edit.js';
import { Check, Select, Text } from '../../browser/components/fields.js';
import { Item, Menu } from '../components/menu.js';
import { ActionDialog, Confirm } from '../components/overlay.js';
import { Card, Page } from '../components/page.js';
import { Secret } from '../components/secret.js';
import { Empty, Fault, Loading, MailSetupLink, Reason } from '../components/state.js';
import { LeftKeys } from './staff/left-keys.js';
import { permissionName } from './staff/permissions.js';
import { isComplete, SCOPED_PERMISSIONS, ScopeField, ScopeLine } from './staff/report-scope.js';
import { ResetCustomers } from './staff/reset-customers.js';

/** @typedef {import('../../browser/types').Staff} Staff */
/** @typedef {import('../../browser/types').ApiKey} ApiKey */
/** @typedef {import('../../browser/types').ChangedStaff} ChangedStaff */

const roles = () =>
  /** @type {Record<string, [name: string, can: string]>} */ ({
    OWNER: [t('Owner'), t('Everything in the shop, and who may use it.')],
    MANAGER: [t('Manager'), t('Runs daily business, such as orders, shipping, customers and refunds.')],
    CATALOG: [t('Catalogue'), t('Products, categories and prices.')],
    WAREHOUSE: [t('Warehouse'), t('Stock and shipping.')],
    MARKETING: [t('Marketing'), t('Promotions, coupons and flash sales.')],
    SUPPORT: [t('Support'), t('Sees orders and customers.')],
    FINANCE: [t('Finance'), t('Sees orders and customers, changes wallets, approves outgoing money.')],
    AUDITOR: [t('Auditor'), t('Sees everything except customers, changes nothing.')],
    ANALYST: [t('Analyst'), t('Sees reports, products and stock, but neither orders nor customers.')],
    CLUSTER_ADMIN: [t('Cluster administrator'), t('Manages the nodes, without access to the shop.')],
    OPERATOR: [t('Operator'), t('Watches the nodes.')],
  });
/** @param {string} role */
export const roleName = role => roles()[role]?.[0] ?? role;

export default function StaffPage() {
  const [secret, setSecret] = useState(/** @type {{ title: string, note: string, text: string } | null} */ (null));
  return html`
    <${Page} width="narrow" title=${t('Staff')} call=${{ path: '/staff' }}>
      <${People} onSecret=${setSecret} />
      ${may('api_keys:read') && html`<${Keys} onSecret=${setSecret} />`}
      ${secret && html`<${Secret} ...${secret} onClose=${() => setSecret(null)} />`}
    <//>
  `;
}

/** @typedef {(secret: { title: string, note: string, text: string }) => void} OnSecret */

/** @param {{ onSecret: OnSecret }} props */
function People({ onSecret }) {
  const { data, error } = useList('/staff');
  const [editing, setEditing] = useState(/** @type {Staff | 'new' | null} */ (null));
  const [changed, setChanged] = useState(/** @type {ChangedStaff | null} */ (null));
  const [lost, setLost] = useState(/** @type {Staff | null} */ (null));
  const { problem, run } = useWrite(() => {});
  /** @param {Staff} one */
  const reset = one =>
    run(async () => {
      const { password } = await send('POST', `/staff/${one.id}/reset-password`, {});
      onSecret({ title: t('New password for {name}', { name: one.name }), note: t('It is shown only once.'), text: password });
    }, t('Password changed'));
  /** @param {Staff} one */
  const toggle = one => {
    const status = one.status === 'ACTIVE' ? 'DISABLED' : 'ACTIVE';
    run(() => send('PATCH', `/staff/${one.id}`, { status }, { version: one.version }).then(setChanged), t('Saved'));
  };
  /** @param {Staff} one */
  const showResets = one =>
    run(async () => {
      const { body } = await get(`/staff/${one.id}/reset-customers`);
      setChanged({ ...one, reset_customers: body.data });
    });
  return html`
    <${Card}
      title=${t('People')}
      end=${
        may('staff:write') && html`
          <button type="button" class="btn" data-size="s" onClick=${() => setEditing('new')}>
            <${Icon} name="user-plus" size="s" />
            ${t('Add')}
          </button>
        `
      }
      flush>
      ${error ? html`<${Fault} error=${error} />` : !data && html`<${Loading} />`}
      ${data?.data.map((/** @type {Staff} */ one) => html`
        <div class="card-part line" data-gap="l" key=${one.id}>
          <span class="initial" aria-hidden="true">
            ${[...one.name][0]?.toUpperCase()}
          </span>
          <span class="two-lines">
            <b class="strong">${one.name}</b>
            <small class="faint">${one.email}</small>
            ${one.has_second_factor && html`<small class="faint">${t('Two-step sign-in')}</small>`}
            ${one.report_scope && html`<${ScopeLine} of=${one.report_scope} />`}
          </span>
          <span class="end line">
            ${one.status === 'DISABLED' && html`<${Badge} of="DISABLED" />`}
            ${one.needs_password && !one.identities && html`<${Badge} tone="warn">${t('Invited')}<//>`}
            <${Badge}>${roleName(one.role)}<//>
            ${may('staff:write') && html`
              <${Menu}
                kind="quiet"
                size="s"
                shape="square"
                title=${t('Actions for {name}', { name: one.name })}
                label=${html`<${Icon} name="ellipsis" />`}>
                <${Item} icon="pencil" onClick=${() => setEditing(one)}>
                  ${t('Edit')}
                <//>
                ${one.needs_password && !one.identities && one.status === 'ACTIVE' && html`
                  <${Item}
                    icon="user-plus"
                    onClick=${() => run(() => send('POST', `/staff/${one.id}/invite`, {}), t('Invitation sent'))}>
                    ${t('Send invitation')}
                  <//>
                `}
                <${Item} icon="key-round" onClick=${() => reset(one)}>
                  ${t('Set a new password')}
                <//>
                ${one.has_second_factor && one.id !== session.value?.staff.id && html`
                  <${Item} icon="shield-check" onClick=${() => setLost(one)}>
                    ${t('Reset two-step sign-in')}
                  <//>
                `}
                ${may('customers:read') && html`
                  <${Item} icon="users" onClick=${() => showResets(one)}>
                    ${t('Known customer passwords')}
                  <//>
                `}
                <hr />
                <${Item}
                  icon=${one.status === 'ACTIVE' ? 'ban' : 'check'}
                  tone=${one.status === 'ACTIVE' ? 'bad' : undefined}
                  disabled=${one.id === session.value?.staff.id}
                  onClick=${() => toggle(one)}>
                  ${one.status === 'ACTIVE' ? t('Disable') : t('Enable')}
                <//>
              <//>
            `}
          </span>
        </div>
      `)}
      <${Reason} of=${problem} />
      ${lost && html`
        <${FormDialog}
          title=${t('Reset two-step sign-in')}
          verb=${t('Reset')}
          write=${() => send('POST', `/staff/${lost.id}/reset-mfa`, {})}
          onClose=${() => setLost(null)}>
          ${() => html`
            <p>
              ${t('{name} is signed out, and the password alone works again. Make sure that it is really {name} who asks.', {
                name: lost.name,
              })}
            </p>
          `}
        <//>
      `}
      ${editing && html`
        <${EditPerson}
          old=${editing === 'new' ? undefined : editing}
          onSecret=${onSecret}
          onChanged=${setChanged}
          onClose=${() => setEditing(null)}
        />
      `}
      ${changed?.reset_customers && html`
        <${ResetCustomers}
          name=${changed.name}
          customers=${changed.reset_customers}
          onClose=${() => setChanged({ ...changed, reset_customers: undefined })}
        />
      `}
      ${!!changed?.api_keys?.length && !changed.reset_customers && may('api_keys:write') && html`
        <${LeftKeys} name=${changed.name} keys=${changed.api_keys} onClose=${() => setChanged(null)} />
      `}
    <//>
  `;
}

/** @param {{ old?: Staff, onSecret: OnSecret, onChanged: (staff: ChangedStaff) => void, onClose: () => void }} props */
function EditPerson({ old, onSecret, onChanged, onClose }) {
  const [values, setValues] = useState({ name: old?.name ?? '', email: old?.email ?? '', role: old?.role ?? 'SUPPORT' });
  const [limit, setLimit] = useState(old?.report_scope ?? null);
  const scope = values.role === 'ANALYST' ? limit : null;
  /** @type {import('../../browser/types').SetupStep[]} */
  const steps = useResource(!old && '/setup/checklist').data?.steps ?? [];
  const lacks = (/** @type {string} */ code) => steps.some(step => step.code === code && !step.is_done);
  const lacksMail = lacks('MAIL_CHANNEL');
  const lacksAddress = lacks('PUBLIC_URL');
  const [choice, setInvite] = useState(/** @type {boolean | undefined} */ (undefined));
  const invite = choice ?? (!old && !lacksMail && !lacksAddress);
  const { busy, problem, run } = useWrite(onClose);
  const done = invite ? t('Invitation sent') : t('Saved');
  const save = () =>
    run(async () => {
      const role = values.role === old?.role ? undefined : values.role;
      const report_scope = scope === (old?.report_scope ?? null) ? undefined : scope;
      const body = tidy({ ...values, role, report_scope });
      if (old) return send('PATCH', `/staff/${old.id}`, body, { version: old.version }).then(onChanged);
      const { password } = await send('POST', '/staff', { ...body, invite });
      if (invite) return;
      onSecret({
        title: t('Sign-in details for {name}', { name: values.name }),
        note: t('Pass them on safely. The password is shown only once, and can be changed under “Your account”.'),
        text: [location.href.split('#')[0], values.email, password].join('\n'),
      });
    }, done);
  const set = (/** @type {object} */ some) => setValues({ ...values, ...some });
  return html`
    <${ActionDialog}
      title=${old ? t('Edit {name}', { name: old.name }) : t('New member of staff')}
      onClose=${onClose}
      verb=${invite ? t('Send invitation') : t('Save')}
      busy=${busy}
      ready=${!!(values.name.trim() && values.email.trim()) && isComplete(scope)}
      problem=${problem}
      onRun=${save}>
      <${Text}
        label=${t('Name')}
        autofocus
        value=${values.name}
        fault=${problem?.at?.('/name')}
        onInput=${(/** @type {string} */ name) => set({ name })}
      />
      <${Text}
        label=${t('E-mail')}
        type="email"
        value=${values.email}
        fault=${problem?.at?.('/email')}
        onInput=${(/** @type {string} */ email) => set({ email })}
      />
      <${Select}
        label=${t('Role')}
        value=${values.role}
        help=${roles()[values.role]?.[1]}
        fault=${problem?.at?.('/role')}
        onInput=${(/** @type {string} */ role) => set({ role })}
        options=${Object.entries(roles()).map(([role, [label]]) => [role, label])}
      />
      ${values.role === 'ANALYST' && html`
        <${ScopeField}
          value=${scope}
          onInput=${setLimit}
          problem=${problem}
          help=${t('Stock is then hidden, except in the reports of their categories. Any other limit hides those too.')}
        />
      `}
      ${!old && html`
        <${Check}
          label=${t('Invite by e-mail')}
          help=${t('They choose their own password. Without this, you get one to pass on.')}
          value=${invite}
          onInput=${setInvite}
        />
      `}
      ${lacksMail && html`
        <p class="small dim">
          ${t('The shop can’t send e-mail yet.')} <${MailSetupLink} />
        </p>
      `}
      ${lacksAddress && html`
        <p class="small dim">
          ${t('An invitation has a link to the shop.')} <a href=${href('/settings')}>${t('Enter the shop’s public address')}</a>
        </p>
      `}
    <//>
  `;
}

/** @param {{ onSecret: OnSecret }} props */
function Keys({ onSecret }) {
  const { data, error } = useList('/api-keys');
  const [adding, setAdding] = useState(false);
  const [removing, setRemoving] = useState(/** @type {ApiKey | null} */ (null));
  const { busy, problem, run } = useWrite(() => setRemoving(null));
  return html`
    <${Card}
      title=${t('API keys')}
      note=${t('for programs')}
      end=${
        may('api_keys:write') && html`
          <button type="button" class="btn" data-size="s" onClick=${() => setAdding(true)}>
            <${Icon} name="plus" size="s" />
            ${t('New key')}
          </button>
        `
      }
      flush>
      ${error ? html`<${Fault} error=${error} />` : !data && html`<${Loading} rows=${2} />`}
      ${data?.data.length === 0 && html`
        <${Empty} icon="key-round" title=${t('No keys yet')}>
          ${t('A program that uses the API needs a key. Give each its own, with only the permissions that it needs.')}
        <//>
      `}
      ${data?.data.map((/** @type {ApiKey} */ one) => html`
        <div class="card-part line" data-gap="l" key=${one.id}>
          <${Icon} name="key-round" />
          <span class="two-lines">
            <b class="strong">${one.name}</b>
            <small class="faint">
              <span class="mono">…${one.hint}</span> · ${one.permissions.map(permissionName).join(comma())}
              ${one.expires_at && html`
                ${' '}
                · ${t('expires')} <${Time} at=${one.expires_at} exact />
              `}
            </small>
            ${one.report_scope && html`<${ScopeLine} of=${one.report_scope} />`}
          </span>
          ${may('api_keys:write') && html`
            <span class="end">
              <button type="button" class="btn" data-size="s" onClick=${() => setRemoving(one)}>
                ${t('Revoke')}
              </button>
            </span>
          `}
        </div>
      `)}
      <div class="card-foot line" data-gap="l">
        <a href="../api-docs" target="_blank">
          ${t('API reference')}
        </a>
        <a href="../api-docs#/operations/queryGraphql" target="_blank">
          GraphQL
        </a>
      </div>
      ${adding && html`<${NewKey} onSecret=${onSecret} onClose=${() => setAdding(false)} />`}
      ${removing && html`
        <${Confirm}
          title=${t('Revoke {name}?', { name: removing.name })}
          verb=${t('Revoke')}
          busy=${busy}
          problem=${problem}
          onClose=${() => setRemoving(null)}
          onConfirm=${() =>
            run(() => send('DELETE', `/api-keys/${removing.id}`, undefined, { version: removing.version }), t('Revoked')).then(
              refresh,
            )
          }>
          <p>${t('Programs that use this key stop working immediately.')}</p>
        <//>
      `}
    <//>
  `;
}

/** Only permissions that the person has can be given to a key. @param {{ onSecret: OnSecret, onClose: () => void }} props */
function NewKey({ onSecret, onClose }) {
  const [name, setName] = useState('');
  const [chosen, setChosen] = useState(/** @type {string[]} */ ([]));
  const [until, setUntil] = useState('');
  const [limit, setLimit] = useState(/** @type {import('../../browser/types').ReportScope | null} */ (null));
  const scope = chosen.includes('reports:read') ? limit : null;
  const isAllowed = (/** @type {string} */ permission) => !scope || SCOPED_PERMISSIONS.includes(permission);
  const permissions = chosen.filter(isAllowed);
  const offered = session.value?.permissions.filter(one => isInUse('AGENTS') || !/^(agents|withdrawals):/.test(one));
  const { busy, problem, run } = useWrite(onClose);
  const save = () =>
    run(async () => {
      const expires_at = until ? new Date(fromShopTime(`${until}T23:59`)).toISOString() : undefined;
      const body = { name: name.trim(), permissions, expires_at, report_scope: scope ?? undefined };
      const { secret } = await send('POST', '/api-keys', body);
      onSecret({ title: t('Key for {name}', { name }), note: t('It is shown only once.'), text: secret });
    }, t('Saved'));
  return html`
    <${ActionDialog}
      title=${t('New key')}
      onClose=${onClose}
      verb=${t('Create')}
      busy=${busy}
      ready=${!!name.trim() && chosen.length > 0 && isComplete(scope)}
      problem=${problem}
      onRun=${save}>
      <${Text}
        label=${t('Name')}
        help=${t('Of the program that uses it.')}
        autofocus
        value=${name}
        fault=${problem?.at?.('/name')}
        onInput=${setName}
      />
      <fieldset class="bare">
        <legend class="small strong">${t('Permissions')}</legend>
        <div class="permissions">
          ${offered?.map(one => html`
            <${Check}
              key=${one}
              label=${permissionName(one)}
              help=${html`<span class="mono tiny">${one}</span>`}
              value=${permissions.includes(one)}
              disabled=${!isAllowed(one)}
              onInput=${(/** @type {boolean} */ on) => setChosen(on ? [...chosen, one] : chosen.filter(other => other !== one))}
            />
          `)}
        </div>
      </fieldset>
      ${chosen.includes('reports:read') && html`
        <${ScopeField}
          value=${scope}
          onInput=${setLimit}
          problem=${problem}
          help=${t('Then the key can only see reports, the catalogue and settings.')}
        />
      `}
      <${Text} label=${t('Valid until')} type="date" help=${t('Empty: until it is revoked.')} value=${until} onInput=${setUntil} />
    <//>
  `;
}

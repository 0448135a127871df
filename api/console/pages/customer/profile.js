// A customer's contact data, sign-in, level and coupons.

import { send, useResource } from '../../lib/api.js';
import { readableEmail } from '../../../browser/lib/email.js';
import { t } from '../../../browser/lib/i18n.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Badge, Copy, Icon, Time } from '../../../browser/components/basic.js';
import { useLevels } from '../../components/choices.js';
import { CouponBadge, Issue, Revoke } from '../../components/coupons.js';
import { FormDialog } from '../../components/dialog-form.js';
import { Check, Text } from '../../../browser/components/fields.js';
import { AddButton, Optional } from '../../components/inputs.js';
import { Item, Menu } from '../../components/menu.js';
import { Card, Pairs } from '../../components/page.js';
import { scheduleText } from '../../components/rule.js';
import { Secret } from '../../components/secret.js';
import { Banner, Reason } from '../../components/state.js';

/** @typedef {{ customer: import('../../../browser/types').Customer }} Props */

/** Number of recipients that the warning about a shared guest names. */
const RECIPIENTS_MAX = 5;

/** @param {boolean | null | undefined} given @param {string} label */
const consent = (given, label) => typeof given === 'boolean' && [label, given ? t('Accepts marketing') : t('No marketing')];

/** @param {Props} props */
function EditButton({ customer }) {
  const [editing, setEditing] = useState(false);
  return html`
    <button type="button" class="btn" data-size="s" onClick=${() => setEditing(true)}>
      <${Icon} name="pencil" size="s" />
      ${t('Edit')}
    </button>
    ${editing && html`<${EditCustomer} customer=${customer} onClose=${() => setEditing(false)} />`}
  `;
}

/** @param {import('../../../browser/types').Customer} customer */
function typeOf({ registration, needs_password, email_verified, imported }) {
  if (needs_password && !email_verified) return imported ? t('From the old shop') : t('Added by the shop');
  return registration ? { REGISTERED: t('Registered'), GUEST: t('Guest') }[registration] : t('Added by the shop');
}

/** @param {Props} props */
export const Profile = ({
  customer,
  customer: {
    email,
    phone,
    pending_growth,
    imported,
    needs_password,
    email_verified,
    invited_at,
    accepts_marketing,
    accepts_sms_marketing,
    tags,
    note,
  },
}) => html`
  <${Card} title=${t('Contact')} end=${may('customers:write') && html`<${EditButton} customer=${customer} />`} flush>
    <div class="card-body stack" data-gap="s">
      ${email && html`
        <div class="line small">
          <span class="cut" title=${readableEmail(email)}>
            ${readableEmail(email)}
          </span>
          <span class="end">
            <${Copy} text=${email} />
          </span>
        </div>
      `}
      <${Pairs}
        end
        of=${[
          [t('Type'), typeOf(customer)],
          email_verified && [t('E-mail'), html`<${Badge} tone="good">${t('Verified')}<//>`],
          needs_password && invited_at && [t('Invited'), html`<${Time} at=${invited_at} />`],
          phone && [t('Phone'), phone],
          pending_growth && [t('Points that count after shipment'), pending_growth],
          consent(accepts_marketing, t('Marketing by e-mail')),
          consent(accepts_sms_marketing, t('Marketing by SMS')),
          tags && [t('Tags'), tags.join(', ')],
          imported?.number && [t('Number in the old shop'), imported.number],
          imported?.customer_since && [t('In the old shop since'), html`<${Time} at=${imported.customer_since} />`],
        ]}
      />
    </div>
    ${note && html`
      <p class="card-part small" style=${{ whiteSpace: 'pre-wrap', overflowWrap: 'anywhere' }}>
        ${note}
      </p>
    `}
    ${needs_password && imported && email && html`
      <p class="card-part small dim">${t('This customer has no password yet. Send an invitation, or choose “Reset password”.')}</p>
    `}
  <//>
`;

/** @param {import('../../../browser/types').Identity} identity */
function wayOf({ kind, phone, app_id, provider_name }) {
  if (kind === 'OIDC') return [t('Single sign-on'), provider_name ?? app_id];
  if (kind === 'ALIPAY') return [t('Alipay'), app_id ?? t('Mini program')];
  return phone ? [t('Code by SMS'), phone] : [t('WeChat'), app_id];
}

/** The number, the apps and the providers with which the customer signs in. @param {Props} props */
export function Identities({ customer }) {
  const { data, error } = useResource(`/customers/${customer.id}/identities`);
  /** @type {import('../../../browser/types').Identity[]} */
  const all = data?.data ?? [];
  if (!all.length && !error) return null;
  return html`
    <${Card} title=${t('Signs in with')}>
      <${Reason} of=${error} />
      <${Pairs} end of=${all.map(wayOf)} />
    <//>
  `;
}

/** @param {Props} props */
export function Coupons({ customer }) {
  const [cursor, setCursor] = useState('');
  const { data, error } = useResource('/coupons', { customer_id: customer.id, limit: 10, cursor });
  const [issuing, setIssuing] = useState(false);
  const mayIssue = may('promotions:write') && !customer.erased_at;
  const turn = (cursor || data?.has_more) && html`
    <button type="button" class="btn" data-size="s" onClick=${() => setCursor(data?.next_cursor ?? '')}>
      ${data?.has_more ? t('Next') : t('Back to the first')}
    </button>
  `;
  return html`
    <${Card}
      flush
      title=${t('Coupons')}
      foot=${turn}
      end=${mayIssue && html`<${AddButton} onClick=${() => setIssuing(true)}>${t('Issue')}<//>`}>
      <${Reason} of=${error} />
      ${data?.data.length === 0 && html`<p class="card-part small dim">${t('No coupons yet')}</p>`}
      ${data?.data.map((/** @type {import('../../../browser/types').Coupon} */ one) => html`
        <div class="card-part line" key=${one.id}>
          <span class="two-lines small">
            <code title=${one.code}>${one.code}</code>
            <span class="tiny faint">${scheduleText(one)}</span>
          </span>
          <span class="end">
            <${CouponBadge} of=${one} />
          </span>
          <${Revoke} of=${one} />
        </div>
      `)}
    <//>
    ${issuing && html`<${Issue} customer=${customer} onClose=${() => setIssuing(false)} />`}
  `;
}

/** All who have typed an address share its guest. @param {Props} props */
function Recipients({ customer }) {
  /** @type {import('../../../browser/types').Order[]} */
  const orders = useResource(may('orders:read') && '/orders', { user_id: customer.id, limit: 200 }).data?.data ?? [];
  const recipients = new Set(
    orders.map(({ address }) => [address?.name, address?.line1, address?.city].filter(Boolean).join(', ')).filter(Boolean),
  );
  if (recipients.size < 2) return null;
  return html`
    <${Banner}
      tone="bad"
      text=${t('The orders of this guest have different recipients, and may belong to different people: {recipients}', {
        recipients: [...recipients].slice(0, RECIPIENTS_MAX).join(' · ') + (recipients.size > RECIPIENTS_MAX ? ' …' : ''),
      })}
    />
  `;
}

/** Sends only what was changed, so that an unknown consent stays unknown. @param {Props & { onClose: () => void }} props */
function EditCustomer({ customer, onClose }) {
  const [initial] = useState(
    /** @type {Record<string, unknown>} */ ({
      name: customer.name,
      email: readableEmail(customer.email ?? ''),
      phone: customer.phone ?? '',
      accepts_marketing: !!customer.accepts_marketing,
      accepts_sms_marketing: !!customer.accepts_sms_marketing,
      tags: customer.tags?.join(', ') ?? '',
      note: customer.note ?? '',
    }),
  );
  /** @param {Record<string, any>} values */
  const write = async values => {
    const { email, ...changes } = Object.fromEntries(Object.entries(values).filter(([name, value]) => value !== initial[name]));
    if ('tags' in changes)
      changes.tags = String(changes.tags)
        .split(/[,，]/)
        .map(tag => tag.trim())
        .filter(Boolean);
    if (Object.keys(changes).length) await send('PATCH', `/customers/${customer.id}`, changes);
    if (email !== undefined) await send('POST', `/customers/${customer.id}/email`, { email });
    if (email !== undefined && changes.accepts_marketing)
      await send('PATCH', `/customers/${customer.id}`, { accepts_marketing: true });
  };
  return html`
    <${FormDialog} title=${t('Edit customer')} required=${['name']} ...${{ initial, write, onClose }}>
      ${(/** @type {import('../../components/form.js').Binder} */ field, /** @type {any} */ values) => html`
        <div class="grid-2">
          <${Text} autofocus ...${field('name', t('Name'))} />
          <${Text} type="tel" ...${field('phone', t('Phone'))} />
        </div>
        <${Text} type="email" ...${field('email', t('E-mail'))} />
        ${initial.email && values.email.trim() !== initial.email && html`
          <${Banner}
            tone="warn"
            text=${
              customer.registration === 'GUEST'
                ? t(
                    'The new address gets access to all orders of this guest. Make sure that the request really comes from them.',
                  )
                : t(
                    'The customer is signed out, and chooses a new password with a link to the new address. Make sure that the request really comes from them.',
                  )
            }
          />
          ${customer.registration === 'GUEST' && html`<${Recipients} customer=${customer} />`}
        `}
        <${Check} ...${field('accepts_marketing', t('Marketing by e-mail'))} />
        <${Check}
          ...${field('accepts_sms_marketing', t('Marketing by SMS'))}
          help=${t('A consent ends when its e-mail address or phone number is replaced.')}
        />
        <${Text} ...${field('tags', t('Tags'))} help=${t('Separate them with commas.')} />
        ${initial.note && html`<${Text} ...${field('note', t('Note'))} lines=${3} />`}
      `}
    <//>
  `;
}

/** @param {Props} props */
export function Manage({ customer }) {
  const path = `/customers/${customer.id}`;
  const levels = useLevels();
  const [asking, ask] = useState('');
  const [password, setPassword] = useState('');
  const close = () => ask('');
  const isDisabled = customer.status === 'DISABLED';
  const toggle = isDisabled ? t('Allow sign-in') : t('Block sign-in');
  return html`
    <${Menu} shape="square" title=${t('More actions')} label=${html`<${Icon} name="ellipsis" />`}>
      <${Item} icon="star" onClick=${() => ask('level')}>
        ${t('Change level')}
      <//>
      ${customer.needs_password && customer.email && !isDisabled && html`
        <${Item} icon="user-plus" onClick=${() => ask('invite')}>
          ${t('Send invitation')}
        <//>
      `}
      ${customer.registration === 'REGISTERED' && html`
        ${customer.email && html`
          <${Item} icon="key-round" onClick=${() => ask('password')}>
            ${t('Reset password')}
          <//>
        `}
        <${Item} icon=${isDisabled ? 'check' : 'ban'} onClick=${() => ask('status')}>
          ${toggle}
        <//>
      `}
    <//>
    ${asking === 'level' && html`
      <${FormDialog}
        title=${t('Change level')}
        note=${customer.name}
        initial=${{ level: customer.assigned_level ?? null }}
        write=${(/** @type {object} */ values) => send('PATCH', path, values)}
        onClose=${close}>
        ${(/** @type {import('../../components/form.js').Binder} */ field) => html`
          <${Optional}
            ...${field('level', t('Level'))}
            none=${t('By growth points')}
            options=${levels}
            help=${html`<a href="#/settings/levels">${t('Customer levels')}</a>`}
          />
        `}
      <//>
    `}
    ${asking === 'invite' && html`
      <${FormDialog}
        title=${t('Send invitation')}
        note=${t('The e-mail has a link to choose a password. It works for seven days.')}
        verb=${t('Send invitation')}
        done=${t('Invitation sent')}
        write=${() => send('POST', `${path}/invite`, {})}
        onClose=${close}
      />
    `}
    ${asking === 'password' && html`
      <${FormDialog}
        danger
        title=${t('Reset password')}
        note=${t('The customer is signed out everywhere. Make sure that the request really comes from them.')}
        verb=${t('Reset password')}
        write=${async () => setPassword((await send('POST', `${path}/reset-password`, {})).password)}
        onClose=${close}
      />
    `}
    ${asking === 'status' && html`
      <${FormDialog}
        danger=${!isDisabled}
        title=${toggle}
        note=${t('Orders and the wallet stay as they are.')}
        verb=${toggle}
        write=${() => send('PATCH', path, { status: isDisabled ? 'ACTIVE' : 'DISABLED' })}
        onClose=${close}
      />
    `}
    ${password && html`
      <${Secret}
        title=${t('Sign-in details for {name}', customer)}
        note=${t('It is shown only once.')}
        text=${password}
        onClose=${() => setPassword('')}
      />
    `}
  `;
}

// `/account`: level, wallet, orders, messages, coupons, addresses and password of a customer.

import { Badge, Icon, Thumb } from '../../browser/components/basic.js';
import { Check, Text } from '../../browser/components/fields.js';
import { readableEmail } from '../../browser/lib/email.js';
import { money, time } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { shortNumber } from '../../browser/lib/orders.js';
import { html, useEffect, useState } from '../../browser/lib/ui.js';
import { AddressBook } from './address-book.js';
import { begin, customer, get, resume, send } from './api.js';
import { cart, changeCart, loadCart } from './cart.js';
import { useCustomerFields } from './customer-fields.js';
import { EmailChange, Unverified } from './email-address.js';
import { useForm } from './form.js';
import { Identities } from './identities.js';
import { acceptInvite } from './invitation.js';
import { mailPage } from './mail-links.js';
import { memory } from './memory.js';
import { hasNewsletter, signUp } from './newsletter-form.js';
import { Messages, countUnread, unread } from './messages.js';
import { statusOf } from './order-status.js';
import { ERASED_HASH, Erased, OwnData } from './own-data.js';
import { Failure, Loaded, Notice, link, starter, useAction } from './page.js';
import { PAST_HASH, PastOrderDetails, pastOrderRow } from './past-order.js';
import { walletBalance } from './payment.js';
import { Records } from './records.js';
import { GuestOrders, NewPassword, SignIn } from './sign-in.js';
import { Tabs, useFragment } from './tabs.js';

/** @param {string} at */
const dateText = at => time(at, { dateStyle: 'medium', timeStyle: 'short' });

/** @param {{ hasPast: boolean }} props */
const OrderLists = ({ hasPast }) => html`
  <${Records} path="/me/orders" none=${hasPast ? t('You have no newer orders.') : t('You have no orders yet.')}>
    ${(/** @type {any} */ order) => html`
      <${Thumb} of=${order.lines[0].picture} name=${order.lines[0].name} size="l" />
      <a class="two-lines" href=${link(`/o/${order.order_no}`)}>
        <b>${order.lines.map((/** @type {any} */ line) => line.name).join(' · ')}</b>
        <small class="faint">
          ${shortNumber(order.order_no)} · ${dateText(order.created_at)}
        </small>
      </a>
      <span class="line push">
        <${Badge} tone=${statusOf(order).tone}>${statusOf(order).label}<//>
        <b>${money(order.totals.grand_total)}</b>
      </span>
    `}
  <//>
  ${hasPast && html`
    <h2>${t('Earlier orders')}</h2>
    <${Records} path="/me/past-orders" none="">
      ${pastOrderRow}
    <//>
  `}
  <${GuestOrders} />
`;

/** @param {{ fragment: string }} props */
function Orders({ fragment }) {
  if (fragment.startsWith(PAST_HASH)) return html`<${PastOrderDetails} id=${fragment.slice(PAST_HASH.length)} />`;
  return html`
    <${Loaded} load=${() => get('/me/past-orders?limit=1')}>
      ${(/** @type {any} */ { data }) => html`<${OrderLists} hasPast=${data.length > 0} />`}
    <//>
  `;
}

function Coupons() {
  const form = useForm({});
  const [claims, setClaims] = useState(0);
  const { problem, on } = useAction();
  const claim = async () => {
    await send('POST', '/coupons/claim', { code: form.values.code.trim() });
    form.set({ code: '' });
    setClaims(claims + 1);
  };
  const putInCart = async (/** @type {string} */ code) => {
    await loadCart();
    await changeCart({ coupon_codes: [...new Set([...cart.value.coupon_codes, code])] });
    location.assign(link('/cart'));
  };
  /** @type {Record<string, string>} */
  const statuses = { LOCKED: t('In an unpaid order'), REDEEMED: t('Used'), EXPIRED: t('Expired'), REVOKED: t('Withdrawn') };
  return html`
    <${Records} key=${claims} path="/me/coupons" none=${t('You have no coupons.')}>
      ${(/** @type {any} */ { code, status, ends_at }) => html`
        <${Icon} name="ticket" />
        <span class="two-lines">
          <b>${code}</b>
          ${ends_at && html`<small class="faint">${t('Valid until {time}', { time: dateText(ends_at) })}</small>`}
        </span>
        ${status === 'AVAILABLE' ? html`
          <button class="btn" onClick=${on(() => putInCart(code))}>
            ${t('Use in cart')}
          </button>
        ` : html`
          <${Badge}>${statuses[status]}<//>
        `}
      `}
    <//>
    <form class="stack narrow" ...${form.submits(claim)}>
      <${Text} label=${t('Coupon code')} autocomplete="off" required ...${form.field('code')} />
      <${Failure} of=${form.problem ?? problem} />
      <div>
        <button class="btn" aria-busy=${form.isBusy}>
          ${t('Claim coupon')}
        </button>
      </div>
    </form>
  `;
}

function Profile() {
  const details = useForm({ name: customer.value.name, phone: customer.value.phone });
  const { fields, inputs } = useCustomerFields(true, details.problem, customer.value.fields);
  // Only a consent that was clicked is sent, so that an unknown one stays unknown.
  const [consents, setConsents] = useState(/** @type {Record<string, boolean>} */ ({}));
  /** @param {'accepts_marketing' | 'accepts_sms_marketing'} name */
  const consent = name => ({
    value: consents[name] ?? customer.value[name],
    onInput: (/** @type {boolean} */ value) => setConsents({ ...consents, [name]: value }),
  });
  const isUnproven = hasNewsletter() && !customer.value.email_verified;
  const mailHelp = isUnproven ? t('To end a subscription, use the link in the newsletter.') : undefined;
  const password = useForm({});
  const { email, needs_password } = customer.value;
  const [done, setDone] = useState('');
  const save = async () => {
    setDone('');
    const { name, phone } = details.values;
    customer.value = await send('PATCH', '/me/profile', { name: name.trim(), phone: phone.trim(), fields, ...consents });
    setConsents({});

    const isConfirmed = customer.value.email_verified && customer.value.accepts_marketing;
    const needsLink = consents.accepts_marketing && !isConfirmed && hasNewsletter();
    setDone(needsLink ? await signUp(email) : 'details');
  };
  const change = async () => {
    setDone('');
    const { current_password, new_password } = password.values;
    if (needs_password) begin(await send('POST', '/auth/customer/first-password', { new_password }));
    else begin(await send('POST', '/auth/customer/password', { current_password, new_password }));
    password.set({ current_password: '', new_password: '' });
    setDone('password');
  };
  return html`
    <form class="stack narrow" ...${details.submits(save)}>
      <${Text} label=${t('Name')} autocomplete="name" required ...${details.field('name')} />
      <${Text} label=${t('Phone')} type="tel" autocomplete="tel" ...${details.field('phone')} />
      ${inputs}
      ${email && html`<${Check} label=${t('Send me offers by e-mail')} help=${mailHelp} ...${consent('accepts_marketing')} />`}
      <${Check} label=${t('Send me offers by SMS')} ...${consent('accepts_sms_marketing')} />
      <${Failure} of=${details.problem} />
      ${done === 'sent' && html`<${Notice} text=${t('If you are not subscribed yet, open the link in our e-mail to confirm.')} />`}
      ${['failed', 'invalid'].includes(done) && html`<${Notice} tone="bad" text=${t('That didn’t work. Please try again later.')} />`}
      ${done === 'details' && html`<${Notice} tone="good" text=${t('Saved')} />`}
      <div>
        <button class="btn" aria-busy=${details.isBusy}>
          ${t('Save')}
        </button>
      </div>
    </form>
    <${Identities} />
    ${email && html`
      <form class="stack narrow" ...${password.submits(change)}>
        ${!needs_password && html`
          <${Text}
            label=${t('Current password')}
            type="password"
            autocomplete="current-password"
            required
            ...${password.field('current_password')}
          />
        `}
        <${NewPassword} label=${t('New password')} ...${password.field('new_password')} />
        <${Failure} of=${password.problem} />
        ${done === 'password' && html`<${Notice} tone="good" text=${t('Your password is changed. Other devices are signed out.')} />`}
        <div>
          <button class="btn" aria-busy=${password.isBusy}>
            ${needs_password ? t('Add a password') : t('Change password')}
          </button>
        </div>
      </form>
    `}
    <${EmailChange} />
    <${OwnData} />
  `;
}

function Standing() {
  const { level, level_name, growth, pending_growth, next_level: next } = customer.value;
  return html`
    <div class="standing">
      ${(level || next) && html`
        <div>
          <span class="dim small">${t('{n} point|{n} points', { n: growth })}</span>
          <b>${level_name ?? level ?? t('Member')}</b>
          ${next && html`
            <span class="meter" data-tone="good">
              <i style=${{ width: `${(100 * growth) / next.min_growth}%` }}></i>
            </span>
            <span class="dim small">
              ${t('{n} more to reach {level}. Paid orders earn points.', { n: next.min_growth - growth, level: next.name })}
            </span>
          `}
          ${pending_growth > 0 && html`
            <span class="dim small">
              ${t('{n} of your points will count once your orders have shipped.', { n: pending_growth })}
            </span>
          `}
        </div>
      `}
      <div>
        <span class="dim small">${t('Wallet')}</span>
        <b>${money(walletBalance())}</b>
      </div>
    </div>
  `;
}

/** @param {{ applications?: string }} props `applications` is present if customers may apply. */
const PortalLink = ({ applications }) =>
  (customer.value.agent_id || applications !== undefined) && html`
    <div>
      <a class="btn" data-size="l" href=${link('/agent')}>
        ${customer.value.agent_id ? t('Agent portal') : t('Become an agent')}
      </a>
    </div>
  `;

async function signOut() {
  await send('POST', '/auth/customer/logout', {});
  // The next person at this browser must find nothing of this one.
  for (const slot of Object.values(memory)) slot.clear();
  location.replace(link('/account'));
}

/** @param {object} props */
function Account(props) {
  const shown = useFragment();
  const { problem, on } = useAction();
  useEffect(() => void (customer.value && countUnread()), [customer.value?.id]);
  const page = mailPage(shown);
  if (page) return page;
  if (!customer.value) return shown === ERASED_HASH ? html`<${Erased} />` : html`<${SignIn} />`;
  const tabs = [
    { hash: '#orders', label: t('Orders'), Content: Orders },
    { hash: '#messages', label: t('Messages'), count: unread.value, Content: Messages },
    { hash: '#coupons', label: t('Coupons'), Content: Coupons },
    { hash: '#addresses', label: t('Addresses'), Content: AddressBook },
    { hash: '#profile', label: t('Profile'), Content: Profile },
  ];
  const { hash, Content } = tabs.find(tab => tab.hash === shown) ?? tabs[0];
  return html`
    <div class="status">
      <header class="line" data-wrap>
        <div>
          <h1 class="big" dir="auto">
            ${customer.value.name}
          </h1>
          <p class="dim">${readableEmail(customer.value.email) || customer.value.phone}</p>
        </div>
        <button class="btn push" onClick=${on(signOut)}>
          ${t('Sign out')}
        </button>
      </header>
      <${Failure} of=${problem} />
      <${Unverified} />
      <${Standing} />
      <${PortalLink} ...${props} />
      <${Tabs} label=${t('Your account')} current=${hash} tabs=${tabs} />
      <${Content} ...${props} fragment=${shown} />
    </div>
  `;
}

const load = () => resume().then(acceptInvite);

export const start = starter(props => html`<${Loaded} load=${load}>${() => html`<${Account} ...${props} />`}<//>`);

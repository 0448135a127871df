// The pages below `/account#…` that request a link by e-mail, and those that such links open. Opening one
// changes no account or consent until a button is pressed, because mail scanners open links too.

import { Check, Text } from '../../browser/components/fields.js';
import { money, time } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { shortNumber } from '../../browser/lib/orders.js';
import { addressText } from '../../browser/lib/regions.js';
import { html, useEffect, useState } from '../../browser/lib/ui.js';
import { begin, calculate, customer, ignore, send } from './api.js';
import { loadCart, restoreCart } from './cart.js';
import { useForm } from './form.js';
import { Failure, Loaded, Notice, link, useAction } from './page.js';
import { NewPassword, SignIn } from './sign-in.js';

/** @param {{ title: string, isDone?: boolean, leadsToShop?: boolean, children: any }} props */
const Frame = ({ title, isDone, leadsToShop, children }) => html`
  <div class="sections narrow entrance">
    <div class="stack">
      <h1 class="big">${title}</h1>
      ${children}
      <a
        class="btn"
        data-kind=${isDone ? 'main' : 'quiet'}
        data-size=${isDone ? 'l' : undefined}
        href=${leadsToShop ? link('/') : '#orders'}>
        ${leadsToShop ? t('Continue shopping') : customer.value ? t('Your account') : t('Sign in')}
      </a>
    </div>
  </div>
`;

/** @param {{ title: string, note: string, path: string, sent: string, hasNumber?: boolean }} props */
function LinkRequest({ title, note, path, sent, hasNumber }) {
  const form = useForm({});
  const [isSent, setSent] = useState(false);
  const request = async () => {
    setSent(false);
    await send('POST', path, form.values);
    setSent(true);
  };
  return html`
    <${Frame} title=${title}>
      <form class="stack" ...${form.submits(request)}>
        <p class="dim">${note}</p>
        <${Text} label=${t('E-mail')} type="email" autocomplete="email" required ...${form.field('email')} />
        ${hasNumber && html`<${Text} label=${t('Order number, if you have it')} autocomplete="off" ...${form.field('order_no')} />`}
        <${Failure} of=${form.problem} />
        ${isSent && html`<${Notice} tone="good" text=${sent} />`}
        <button class="btn" data-kind="main" data-size="l" aria-busy=${form.isBusy}>
          ${t('Send link')}
        </button>
      </form>
    <//>
  `;
}

/** @param {{ again: string }} props the fragment of the page that sends a new link */
const Expired = ({ again }) => html`
  <${Notice} tone="bad" text=${t('This link has expired or was already used.')} />
  <a class="btn" data-kind="main" data-size="l" href=${again}>
    ${t('Request a new link')}
  </a>
`;

/** @typedef {{ name: string, phone: string, addresses: import('../../browser/types').Address[] }} UnprovenProfile */

/** @param {{ profile: UnprovenProfile, isKept: boolean, onInput: (isKept: boolean) => void }} props */
const SavedDetails = ({ profile, isKept, onInput }) => html`
  <p class="dim">${t('These details were saved before your e-mail address was confirmed:')}</p>
  <ul class="records">
    <li>${[profile.name, profile.phone].filter(Boolean).join(' · ')}</li>
    ${profile.addresses.map(address => html`
      <li>
        ${address.name} · ${addressText(address)}
      </li>
    `)}
  </ul>
  <${Check} label=${t('They are mine: keep them')} help=${t('Otherwise we remove them.')} value=${isKept} onInput=${onInput} />
`;

/** @param {{ token: string }} props */
function PasswordChoice({ token }) {
  const form = useForm({});
  const [profile, setProfile] = useState(/** @type {UnprovenProfile | undefined} */ (undefined));
  const [isKept, setKept] = useState(false);
  const choose = async () => {
    const body = { token, password: form.values.password, keeps_profile: profile && isKept };
    begin(await send('POST', '/auth/customer/password-reset/confirm', body));
    location.replace('#orders');
    await loadCart().catch(ignore(403));
  };
  const [isExpired, setExpired] = useState(false);
  useEffect(() => {
    calculate('/auth/customer/password-reset/check', { token }).then(
      checked => setProfile(checked.unproven_profile),
      problem => setExpired(problem.status === 410),
    );
  }, []);
  return html`
    <${Frame} title=${t('Choose your password')}>
      ${isExpired || form.problem?.status === 410 ? html`
        <${Expired} again="#forgot" />
      ` : html`
        <form class="stack" ...${form.submits(choose)}>
          <${NewPassword} label=${t('New password')} ...${form.field('password')} />
          ${profile && html`<${SavedDetails} profile=${profile} isKept=${isKept} onInput=${setKept} />`}
          <${Failure} of=${form.problem} />
          <button class="btn" data-kind="main" data-size="l" aria-busy=${form.isBusy}>
            ${t('Save and sign in')}
          </button>
        </form>
      `}
    <//>
  `;
}

/** @param {{ token: string, isChange: boolean }} props */
function AddressProof({ token, isChange }) {
  const [isDone, setDone] = useState(false);
  const { isBusy, problem, run, on } = useAction();
  const note = isChange
    ? t('Sign in with your previous address to confirm the new one.')
    : t('Sign in to confirm your e-mail address.');
  if (!customer.value) return html`<${SignIn} note=${note} />`;
  const prove = async () => {
    if (isChange) begin(await send('POST', '/auth/customer/email/confirm', { token }));
    else customer.value = await send('POST', '/auth/verify-email/confirm', { token });
    setDone(true);
  };
  const switchAccount = () => run(() => send('POST', '/auth/customer/logout', {}).then(() => begin(null)));
  return html`
    <${Frame} title=${t('Confirm your e-mail address')} isDone=${isDone}>
      ${isDone ? html`
        <${Notice} tone="good" text=${t('Your e-mail address is confirmed.')} />
      ` : problem?.status === 410 ? html`
        <${Expired} again="#profile" />
      ` : html`
        ${problem?.details.reason === 'OTHER_ACCOUNT' ? html`
          <${Notice} tone="bad" text=${t('This link belongs to another account.')}>
            <button type="button" onClick=${switchAccount}>
              ${t('Sign out')}
            </button>
          <//>
        ` : html`
          <${Failure} of=${problem} />
        `}
        <button class="btn" data-kind="main" data-size="l" aria-busy=${isBusy} onClick=${on(prove)}>
          ${t('Confirm address')}
        </button>
      `}
    <//>
  `;
}

/** @param {any} order */
const orderRow = ({ order_no, order_token, titles, created_at, grand_total }) => html`
  <li key=${order_no}>
    <a class="two-lines" href=${`${link(`/o/${order_no}`)}#${order_token}`}>
      <b>${titles.join(' · ')}</b>
      <small class="faint">
        ${shortNumber(order_no)} · ${time(created_at, { dateStyle: 'medium' })}
      </small>
    </a>
    <b class="push">${money(grand_total)}</b>
  </li>
`;

/** @param {{ token: string }} props */
const FoundOrders = ({ token }) => html`
  <${Frame} title=${t('Orders')}>
    <${Loaded} load=${() => calculate('/auth/order-link/confirm', { token }).catch(ignore(410))}>
      ${(/** @type {any} */ found) => (found ? html`<ul class="records">${found.data.map(orderRow)}</ul>` : html`<${Expired} again="#find" />`)}
    <//>
  <//>
`;

/** @param {{ title: string, path: string, token: string, note?: string, label: string, done: string, expired: string }} props */
function OneButton({ title, path, token, note, label, done, expired }) {
  const [isDone, setDone] = useState(false);
  const { isBusy, problem, on } = useAction();
  const act = () => calculate(path, { token }).then(() => setDone(true));
  return html`
    <${Frame} title=${title} leadsToShop>
      ${isDone ? html`
        <${Notice} tone="good" text=${done} />
      ` : problem?.status === 410 ? html`
        <${Notice} tone="bad" text=${expired} />
      ` : html`
        ${note && html`<p class="dim">${note}</p>`}
        <${Failure} of=${problem} />
        <button class="btn" data-kind="main" data-size="l" aria-busy=${isBusy} onClick=${on(act)}>
          ${label}
        </button>
      `}
    <//>
  `;
}

/** @param {{ token: string, action: 'confirm' | 'withdraw', label: string, done: string }} props */
const RestockLink = ({ action, ...more }) => html`
  <${OneButton}
    title=${t('Back-in-stock e-mails')}
    path=${`/stock/requests/${action}`}
    expired=${t('This request has expired. Make it again on the product’s page.')}
    ...${more}
  />
`;

/** @param {{ token: string, path: string, note?: string, label: string, done: string }} props */
const NewsletterLink = props => html`
  <${OneButton} title=${t('Newsletter')} expired=${t('This link has expired or was already used.')} ...${props} />
`;

/** @param {{ token: string }} props */
function RestoredCart({ token }) {
  const restore = () =>
    restoreCart(token).then(
      () => location.replace(link('/cart')),
      problem => (problem.status === 410 ? 'expired' : Promise.reject(problem)),
    );
  const expired = html`
    <${Frame} title=${t('Cart')}>
      <${Notice} text=${t('This cart was ordered, emptied or moved to your account.')} />
      <a class="btn" data-kind="main" data-size="l" href=${link('/')}>
        ${t('All products')}
      </a>
    <//>
  `;
  return html`<${Loaded} load=${restore}>${(/** @type {string | undefined} */ outcome) => outcome && expired}<//>`;
}

/** Returns the page of a fragment, or nothing if it is none of these. @param {string} fragment */
export function mailPage(fragment) {
  const [name, token = ''] = fragment.split('=');
  switch (name) {
    case '#forgot':
      return html`
        <${LinkRequest}
          key=${name}
          title=${t('Reset your password')}
          note=${t('We’ll e-mail you a link to choose a password, also if you haven’t had one here yet.')}
          path="/auth/customer/password-reset"
          sent=${t('If this address has an account, we have sent a link. It works for 30 minutes. Check your spam folder too.')}
        />
      `;
    case '#find':
      return html`
        <${LinkRequest}
          key=${name}
          title=${t('Find my order')}
          note=${t('Enter the address that you ordered with, and we’ll e-mail you the link to your order.')}
          path="/auth/order-link"
          sent=${t('If we have such an order, we have sent its link. Check your spam folder too.')}
          hasNumber
        />
      `;
    case '#password':
      return html`<${PasswordChoice} key=${token} token=${token} />`;
    case '#verify':
    case '#change':
      return html`<${AddressProof} key=${token} token=${token} isChange=${name === '#change'} />`;
    case '#stop':
      return html`
        <${RestockLink}
          key=${token}
          token=${token}
          action="withdraw"
          label=${t('Withdraw all requests for this address')}
          done=${t('Your requests are withdrawn.')}
        />
      `;
    case '#notify':
      return html`
        <${RestockLink}
          key=${token}
          token=${token}
          action="confirm"
          label=${t('Tell me when it is back')}
          done=${t('Confirmed. We’ll write to you when it is back.')}
        />
      `;
    case '#subscribe':
      return html`
        <${NewsletterLink}
          key=${token}
          token=${token}
          path="/subscribers/confirm"
          note=${t('News, offers and reminders of your cart. Unsubscribe at any time.')}
          label=${t('Confirm my subscription')}
          done=${t('Thank you. You are subscribed.')}
        />
      `;
    case '#unsubscribe':
      return html`
        <${NewsletterLink}
          key=${token}
          token=${token}
          path=${`/subscribers/unsubscribe?token=${token}`}
          label=${t('Unsubscribe')}
          done=${t('We’ll send you no more offers or reminders.')}
        />
      `;
    case '#cart':
      return html`<${RestoredCart} key=${token} token=${token} />`;
    case '#guest':
      return html`<${FoundOrders} key=${token} token=${token} />`;
  }
}

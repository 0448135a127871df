// What still prevents a sale, what is advised, and the button that opens the shop.

import { send, useResource } from '../../lib/api.js';
import { lang, t } from '../../../browser/lib/i18n.js';
import { useOpening, useShopLink } from '../../lib/opening.js';
import { href, route, setQuery } from '../../../browser/lib/router.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Icon, Tool } from '../../../browser/components/basic.js';
import { useWrite } from '../../components/edit.js';
import { Card, Meter } from '../../components/page.js';
import { Reason } from '../../components/state.js';
import { roleNames } from '../shop/page-words.js';

/** @typedef {import('../../../browser/types').SetupChecklist} List */
/** @typedef {import('../../../browser/types').SetupStep} Step */

/** Holds what prevented a sale when the list was hidden, so that a new obstacle shows it again. */
const HIDDEN_KEY = 'agora.checklist';
/** Without these, nobody can buy. The other required steps are duties of the country. */
const OF_A_SALE = ['PRODUCT', 'PAYMENT', 'SHIPPING'];

const isLoopback = (/** @type {string} */ url) => ['localhost', '127.0.0.1', '[::1]'].includes(new URL(url).hostname);

/** @param {List['missing_pages']} roles */
function missingPages(roles) {
  const names = roleNames();
  return t('Still missing: {names}.', { names: new Intl.ListFormat(lang.value).format(roles.map(role => names[role])) });
}

/** The setup and the opening have buttons of their own. @param {List} list @returns {Record<string, [path: string, label: string, help: any, query?: object]>} */
const stepTexts = list => ({
  PRODUCT: [
    '/products/new',
    t('Add a product'),
    html`
      ${t('It must be published and in stock.')} <a href=${href('/import')}>${t('Import products')}</a>
    `,
  ],
  PAYMENT: ['/settings/payments', t('Choose how buyers pay'), t('By transfer, on delivery, or through a provider.')],
  SHIPPING: ['/settings/shipping', t('Set your shipping fees'), t('At least one for your own country.')],
  TAX: [
    '/settings/tax',
    t('Enter your tax rates'),
    t('Each place in which you collect tax needs one. Enter 0 if you charge none.'),
  ],
  LOCAL_TAX: ['/settings/tax', t('Import local tax rates'), t('Until then, only the state’s rate is charged.')],
  COUNTRY: ['/settings/country', t('Apply the country’s rules'), t('You see the changes before they apply.'), { compare: 1 }],
  DELIVERY_TIMES: ['/settings/shipping', t('State your delivery times'), t('Each shipping fee needs one.')],
  PRODUCT_SAFETY: [
    '/manufacturers',
    t('Name the manufacturers of your products'),
    html`
      ${list.products_without_manufacturer > 0 && html`
        <a href=${href('/products', { status_in: 'ACTIVE', lacks: 'MANUFACTURER' })}>
          ${t('{n} product has none.|{n} products have none.', { n: list.products_without_manufacturer })}
        </a>
      `}${' '}
      ${list.manufacturers_without_person > 0 && t('A manufacturer outside the EU needs a responsible person in it.')}
    `,
  ],
  UNIT_PRICES: [
    '/products',
    t('Enter the content of goods sold by weight or volume'),
    t('{n} product has none.|{n} products have none.', { n: list.products_without_content }),
    { status_in: 'ACTIVE', lacks: 'CONTENT' },
  ],
  GUARANTEE_NOTICE: ['/settings/country', t('Upload the notice on the legal guarantee'), t('The checkout shows it.')],
  LOGO: ['/shop', t('Add your logo'), t('Then choose colours and type to match.')],
  LEGAL_PAGES: ['/shop/legal', t('Publish your legal pages'), missingPages(list.missing_pages)],
  ICP_NUMBER: ['/shop', t('Enter your ICP number'), t('It appears at the foot of every page.'), { open: 'law' }],
  CONTACT: ['/shop', t('Say how buyers reach you'), t('An e-mail address or a telephone number.'), { open: 'footer' }],
  MAIL_CHANNEL: ['/notifications/channels', t('Set up e-mail'), t('Until then, buyers get no confirmations.')],
  PUBLIC_URL: ['/settings', t('Enter the shop’s public address'), t('Links in e-mails and other messages begin with it.')],
  ALERT_RECIPIENT: ['/notifications/channels', t('Choose who gets alerts'), t('Until then, problems show only in the console.')],
  SECOND_ALERT_CHANNEL: [
    '/notifications/channels',
    t('Add a second way for alerts'),
    t('A group chat or SMS tells you when e-mail fails.'),
  ],
  HEARTBEAT: ['/alerts', t('Set up a heartbeat'), t('Another service tells you when the whole shop is down.')],
  SELLER: ['/settings/invoices', t('Enter your details for invoices'), t('The name, address and tax number of your business.')],
  FAPIAO: ['/settings/invoices', t('Let buyers ask for a fapiao'), t('The checkout shows it.')],
  SENDER_ADDRESS: ['/settings/locations', t('Enter the address you ship from'), t('It is printed on slips and labels.')],
  RETURN_ADDRESS: ['/settings/aftersales', t('Enter your address for returns'), t('Buyers see it when you approve a return.')],
  RECOVERY_FILE: ['/backups', t('Save the recovery file'), t('With backups in a bucket, it brings a lost shop back.')],
});

/** @param {{ isNew: boolean }} props `isNew`: the shop has no orders yet. */
export default function Checklist({ isNew }) {
  /** @type {List | undefined} */
  const list = useResource('/setup/checklist').data;
  const [hidden, setHidden] = useState(localStorage.getItem(HIDDEN_KEY));
  if (!list) return null;
  const texts = stepTexts(list);
  const steps = list.steps
    .filter(one => one.code !== 'SETUP')
    .map(one => (one.code === 'COUNTRY' ? { ...one, is_required: true } : one));
  const done = steps.filter(one => one.is_done).length;
  const obstacles = steps.filter(one => one.is_required && !one.is_done).map(one => one.code);
  const duties = steps.filter(one => one.is_required && ![...OF_A_SALE, 'OPEN'].includes(one.code));
  const hasOpenDuties = duties.some(one => !one.is_done);
  const isBlocked = obstacles.some(code => OF_A_SALE.includes(code));
  const isSelling = !isBlocked && !obstacles.includes('OPEN');
  const isAsked = !!route.value.query.checklist;
  if (!isAsked && (done === steps.length || hidden === obstacles.join())) return null;
  const hide = () => {
    localStorage.setItem(HIDDEN_KEY, obstacles.join());
    setHidden(obstacles.join());
    setQuery({ checklist: '' });
  };
  /** @param {typeof steps} some */
  const rows = some => html`
    <ul class="checklist">
      ${some
        .filter(one => texts[one.code])
        .map(({ code, is_done }) => {
          const [path, label, help, query] = texts[code];
          return html`
            <li key=${code}>
              ${is_done ? html`<${Icon} name="circle-check" label=${t('Done')} />` : html`<i></i>`}
              <div>
                <a class=${is_done ? 'dim' : 'strong'} href=${href(path, query)}>
                  ${label}
                </a>
                ${!is_done && html`<p class="small dim">${help}</p>`}
              </div>
            </li>
          `;
        })}
    </ul>
  `;
  const progress = t('{done} of {all} done', { done, all: steps.length });
  return html`
    <${Card}
      flush
      title=${isSelling ? t('Your shop is open') : t('Get ready to sell')}
      end=${
        html`
          <span class="line small dim nowrap">
            ${progress}
            <${Meter} tone="good" part=${done / steps.length} label=${progress} />
          </span>
          <${Tool} kind="quiet" icon="x" label=${t('Hide the checklist')} onClick=${hide} />
        `
      }>
      ${isSelling && isLoopback(location.origin) && html`<${LocalOnly} />`}
      ${isNew && !isSelling && html`
        <div class="card-part line" data-wrap>
          <p class="small dim">${t('Logo, e-mail, invoices and legal duties fit into one form. Add your products first.')}</p>
          <a class="btn end" href=${href('/start')}>
            ${t('Finish the setup')}
          </a>
        </div>
      `}
      ${!isSelling && html`
        <div class="card-part">
          <h3 class="small dim">${t('Needed for a sale')}</h3>
          ${rows(steps.filter(one => one.is_required && !duties.includes(one)))}
        </div>
      `}
      ${(hasOpenDuties || (!isSelling && duties.length > 0)) && html`
        <div class="card-part">
          <h3 class="small dim">${t('Required in your country')}</h3>
          ${rows(duties)}
        </div>
      `}
      <details class="card-part more" open=${isNew || isAsked}>
        <summary class="strong">${t('Recommended')}</summary>
        ${rows(steps.filter(one => !one.is_required))}
      </details>
      ${obstacles.includes('OPEN') && html`<${LastStep} ...${{ isBlocked, hasOpenDuties }} lacksPages=${list.missing_pages.length > 0} />`}
    <//>
  `;
}

/** Staff may use a tunnel to a public shop, so its public address decides. */
function LocalOnly() {
  const settings = useResource('/settings').data;
  if (!settings || !isLoopback(settings.public_url ?? location.origin)) return null;

  return html`
    <p class="card-part small">
      ${t('Buyers can’t reach this computer’s address. To go public, run this on a server with your domain:')}
      <br />
      <code>sudo agora service install --domain shop.example</code>
    </p>
  `;
}

/** @param {{ isBlocked: boolean, hasOpenDuties: boolean, lacksPages: boolean }} props */
function LastStep({ isBlocked, hasOpenDuties, lacksPages }) {
  const [opening, shopLink] = [useOpening(), useShopLink()];
  const { busy, problem, run } = useWrite(() => {});
  if (!opening) return null;
  if (opening.mode === 'OPEN')
    return html`
      <p class="card-part small">
        ${t('Visitors see the shop, but cannot order.')} <a href=${href('/settings/checkout')}>${t('Let buyers order')}</a>
      </p>
    `;
  const open = () =>
    run(() => send('PATCH', '/config/opening', { mode: 'OPEN' }, { version: opening.version }), t('Your shop is open'));
  return html`
    <div class="card-part stack" data-gap="s">
      <${Reason} of=${problem} />
      <div class="line" data-wrap>
        <p class="small dim">
          ${isBlocked
            ? t('Visitors see “Opening soon”. You can open as soon as the needed steps are done.')
            : hasOpenDuties
              ? t('Buyers could order now, but steps that your country requires are still open.')
              : lacksPages
                ? t('Buyers could order now. Publish your legal pages before you open.')
                : t('Everything needed is done. Open whenever you like.')}
        </p>
        <div class="btn-row end">
          <a class="btn" href=${shopLink} target="_blank">
            <${Icon} name="eye" size="s" />
            ${t('Preview')}
          </a>
          <button
            type="button"
            class="btn"
            data-kind=${hasOpenDuties ? undefined : 'main'}
            disabled=${isBlocked || busy}
            aria-busy=${busy}
            onClick=${open}>
            ${t('Open the shop')}
          </button>
        </div>
      </div>
    </div>
  `;
}

// The open steps of the checklist that a few fields can finish.

import { get, getPages, send } from '../../lib/api.js';
import { requests } from '../../lib/declarations.js';
import { t } from '../../../browser/lib/i18n.js';
import { logoPicture } from '../../../browser/lib/photos.js';
import { EU } from '../../../browser/lib/regions.js';
import { may, session } from '../../lib/session.js';
import { html } from '../../../browser/lib/ui.js';
import { Check, Text } from '../../../browser/components/fields.js';
import { PictureField } from '../../components/picture-field.js';
import { manufacturerFields, NOBODY, saveManufacturer } from '../manufacturers.js';
import { CHANNELS } from '../notifications/frame.js';
import { messageServices } from '../notifications/services.js';
import { guaranteeField } from '../settings/country.js';
import { dayFields, saveTemplate } from '../settings/shipping.js';
import { LogoAdvice, Presets } from '../shop/look/brand.js';

/**
 * A part is saved only if it was edited, or `isProposed` with all that it needs. `path` is the page with all its settings.
 * @typedef {{ title: string, note?: string, path: string, initial: any, isProposed?: boolean, save: (values: any) => Promise<unknown>,
 *   form: (field: import('../../components/form.js').Binder, values: any, set: (some: object) => void) => any }} Part
 * @typedef {import('../../../browser/types').SetupChecklist} Checklist
 * @typedef {(list: Checklist) => Promise<Part | Part[]>} PartReader
 */

/** The manufacturers of further vendors stay on the checklist. */
const VENDORS_MAX = 10;
/** How often, and at which interval in ms, a running bulk change is read. */
const POLLS_MAX = 100;
const POLL_MS = 300;

const read = async (/** @type {string} */ path) => (await get(path)).body;
/** @param {string} path @param {object} [query] @returns {Promise<any[]>} */
const readAll = async (path, query) => (await getPages(path, query)).body.data;
/** @param {object} values */
const filled = values => Object.fromEntries(Object.entries(values).filter(([, value]) => value !== ''));
/** Returns the function that changes some fields of a setting. @param {string} path */
const change = path => async (/** @type {object} */ values) => {
  const saved = await read(path);
  const method = requests[path]?.method ?? 'PATCH';
  await send(method, path, { ...(method === 'PUT' && saved), ...filled(values) }, { version: saved.version });
};

/** @type {PartReader} */
async function look({ steps }) {
  const saved = await read('/config/look');
  return {
    title: t('Online shop'),
    path: '/shop',
    isProposed: !saved.contact?.email && steps.some(one => one.code === 'CONTACT' && !one.is_done),
    initial: { ...saved, contact: { ...saved.contact, email: saved.contact?.email ?? session.value?.staff.email } },
    form: (field, values, set) => html`
      <${PictureField} ...${field('logo', t('Logo'))} prepare=${logoPicture} takesSvg />
      <${LogoAdvice} look=${{ values, field }} />
      <${Presets} look=${{ values, set }} />
      <${Text}
        type="email"
        ...${field('contact/email', t('E-mail for buyers’ questions'))}
        help=${t('It appears at the foot of every page.')}
      />
    `,
    save: async values => {
      const own = Object.entries({ ...values, contact: filled(values.contact) }).filter(
        ([name, value]) => JSON.stringify(value) !== JSON.stringify(saved[name]),
      );
      const latest = await read('/config/look');
      await send('PUT', '/config/look', { ...latest, ...Object.fromEntries(own) }, { version: latest.version });
    },
  };
}

/** @type {PartReader} */
const address = async () => ({
  title: t('General'),
  path: '/settings',
  initial: {},
  form: field => html`
    <${Text}
      type="url"
      placeholder="https://shop.example"
      ...${field('public_url', t('Public address of the shop'))}
      help=${t('Links in e-mails and other messages begin with it.')}
    />
  `,
  save: change('/settings'),
});

/** @type {PartReader} */
async function seller() {
  const saved = await read('/config/invoices');
  const country = session.value?.shop?.country ?? '';
  const isInEu = EU.includes(country);
  const ofEu = {
    seller_street: t('Street and number'),
    seller_postal_code: t('Postal code'),
    seller_city: t('City'),
    vat_id: t('VAT ID'),
  };
  const labels = Object.entries({
    seller_name: t('Legal name'),
    ...(isInEu ? ofEu : { seller_address: t('Business address') }),
    tax_no: t('Tax number'),
  });
  const statesSupplyDate = (isInEu || country === 'JP') && !saved.enabled;
  return {
    title: t('Seller'),
    path: '/settings/invoices',
    initial: {
      ...Object.fromEntries(labels.map(([name]) => [name, saved[name] ?? ''])),
      enabled: saved.enabled || isInEu,
      issue_when: statesSupplyDate ? 'SHIPPED' : saved.issue_when,
    },
    form: field => html`
      <div class="grid-2" data-wide>
        ${labels.map(([name, label]) => html`
          <${Text} ...${field(name, label)} />
        `)}
      </div>
      <${Check} ...${field('enabled', t('Issue invoices'))} />
    `,
    save: change('/config/invoices'),
  };
}

/** @type {PartReader} */
async function mail() {
  if ((await readAll(CHANNELS)).some(one => one.medium === 'EMAIL')) return [];

  const { name, settings } = messageServices().SMTP;
  const asked = settings.filter(one => ['host', 'port', 'username', 'password', 'from_address'].includes(one.name));
  const own = session.value?.staff.email;
  return {
    title: name,
    note: t('Saving sends you a test message.'),
    path: '/notifications/channels',
    initial: { settings: { username: own, from_address: own } },
    form: field => html`
      <div class="grid-2" data-wide>
        ${asked.map(one => html`
          <${Text}
            type=${one.secret ? 'password' : 'text'}
            autocomplete=${one.secret ? 'new-password' : 'off'}
            help=${one.help}
            ...${field(`settings/${one.name}`, one.label)}
          />
        `)}
      </div>
    `,
    save: async values => {
      const { id, version } = await send('POST', CHANNELS, {
        service: 'SMTP',
        name,
        settings: filled(values.settings),
        staff_recipients: [own],
      });
      try {
        await send('POST', `${CHANNELS}/${id}/check`, { recipient: own }, { retries: 0 });
      } catch (fault) {
        // The checklist would count a channel that sends nothing.
        await send('DELETE', `${CHANNELS}/${id}`, undefined, { version });
        throw fault;
      }
    },
  };
}

/** @type {PartReader} */
async function deliveryTimes() {
  const templates = await readAll('/shipping-templates');
  // Several zones need times of their own.
  if (templates.flatMap(one => one.zones).length !== 1) return [];

  const [{ id, version, zones }] = templates;
  return {
    title: t('State your delivery times'),
    path: '/settings/shipping',
    initial: { id, version, zones },
    form: field => dayFields(field, 0),
    save: saveTemplate,
  };
}

/** @type {PartReader} */
const guarantee = async () => ({
  title: t('Country rules'),
  path: '/settings/country',
  initial: {},
  form: guaranteeField,
  save: change('/config/consumer-rules'),
});

/** @param {string} manufacturer_id @param {string[]} product_ids */
async function assign(manufacturer_id, product_ids) {
  const { id } = await send('POST', '/bulk-changes', { product_ids, change: { manufacturer_id } });
  for (let polls = 0; polls < POLLS_MAX; polls += 1) {
    const { status } = await read(`/bulk-changes/${id}`);
    if (status === 'FAILED') throw { words: t('Failed') };
    if (status !== 'RUNNING') return;
    await new Promise(done => setTimeout(done, POLL_MS));
  }
}

/** Proposes one manufacturer for each vendor that an import has named. @type {PartReader} */
async function manufacturers() {
  const products = await readAll('/products', { status_in: 'ACTIVE', lacks: 'MANUFACTURER' });
  const vendorOf = (/** @type {import('../../../browser/types').Product} */ { attributes }) =>
    attributes.Manufacturer ?? attributes.Vendor ?? attributes.Brand ?? '';
  const named = async (/** @type {string} */ name) => (await readAll('/manufacturers')).find(one => one.name === name);

  return [...new Set(products.map(vendorOf))].slice(0, VENDORS_MAX).map(name => {
    const own = products.filter(one => vendorOf(one) === name);
    return {
      title: [t('Manufacturer'), name].filter(Boolean).join(' · '),
      note: t('{n} product|{n} products', { n: own.length }),
      path: '/manufacturers',
      initial: { ...NOBODY, name, isForeign: false, responsible_person: NOBODY },
      form: (field, values) => html`
        <div class="grid-2" data-wide>
          ${manufacturerFields(field, values)}
        </div>
      `,
      save: async values => {
        const maker = (await named(values.name)) ?? (await saveManufacturer(values));
        await assign(
          maker.id,
          own.map(one => one.id),
        );
      },
    };
  });
}

/** A page that has a draft is finished in its editor. @type {PartReader} */
async function legalPages({ missing_pages }) {
  const pages = await readAll('/pages');
  /** @type {import('../../../browser/types').PageOutline[]} */
  const outlines = (await read('/pages/outlines')).data;
  const unwritten = outlines.filter(({ role }) => missing_pages.includes(role) && !pages.some(page => page.role === role));

  return unwritten.map(({ role, title }) => ({
    title,
    path: '/shop/legal',
    initial: { body: '' },
    form: field => html`<${Text} unseen lines=${4} placeholder=${t('Paste your text')} ...${field('body', title)} />`,
    save: ({ body }) => send('POST', '/pages', { title, body, role, body_format: 'PLAIN', status: 'PUBLISHED' }),
  }));
}

/** @type {[steps: string[], needs: string, reader: PartReader][]} */
const READERS = [
  [['LOGO', 'CONTACT'], 'catalog:write', look],
  [['PUBLIC_URL'], 'settings:write', address],
  [['SELLER'], 'settings:write', seller],
  [['MAIL_CHANNEL'], 'notifications:write', mail],
  [['DELIVERY_TIMES'], 'settings:write', deliveryTimes],
  [['GUARANTEE_NOTICE'], 'settings:write', guarantee],
  [['PRODUCT_SAFETY'], 'catalog:write', manufacturers],
  [['LEGAL_PAGES'], 'catalog:write', legalPages],
];

export async function readParts() {
  /** @type {Checklist} */
  const list = await read('/setup/checklist');
  const due = READERS.filter(([steps, needs]) => may(needs) && list.steps.some(one => !one.is_done && steps.includes(one.code)));
  return (await Promise.all(due.map(([, , reader]) => reader(list)))).flat();
}

/** Returns false, and leaves the shop closed, while a required step is open. */
export async function openIfReady() {
  /** @type {Checklist} */
  const { steps } = await read('/setup/checklist');
  const isReady = steps.every(one => one.is_done || !one.is_required || one.code === 'OPEN');
  if (isReady) await change('/config/opening')({ mode: 'OPEN' });
  return isReady;
}

// The columns of a plain table on the page Import: what each one means, and what the table does.

import { t } from '../../browser/lib/i18n.js';
import { html } from '../../browser/lib/ui.js';
import { Select } from '../../browser/components/fields.js';
import { Card } from '../components/page.js';

/** @typedef {import('../../browser/types').ImportedColumn} Column */

/** @typedef {[field: string, label: string][]} Fields */

/** @returns {Fields} */
const goods = () => [
  ['sku', t('SKU')],
  ['title', t('Title')],
  ['price', t('Price')],
  ['sale_price', t('Price during a sale')],
  ['sale_from', t('First day of the sale')],
  ['sale_until', t('Last day of the sale')],
  ['stock', t('Stock')],
  ['location', t('Location')],
  ['currency', t('Currency')],
  ['barcode', t('Barcode')],
  ['description', t('Description')],
  ['weight_g', `${t('Weight')} (g)`],
  ['weight_kg', `${t('Weight')} (kg)`],
  ['weight_lb', `${t('Weight')} (lb)`],
  ['weight_oz', `${t('Weight')} (oz)`],
  ['weight_jin', `${t('Weight')} (斤)`],
  ['weight_unit', t('Unit of weight')],
  ['categories', t('Categories')],
  ['tags', t('Tags')],
  ['status', t('Status')],
  ['pictures', t('Addresses of pictures')],
  ['product', t('Key that the variants of a product share')],
  ['option', t('Option, such as size or colour')],
  ['attribute', t('Attribute, such as brand or condition')],
  ['cost', t('Cost per unit')],
  ['compare_at', t('Compare at')],
  ['content', t('Net quantity, such as 250 g')],
  ['content_base', t('Quantity for the unit price')],
  ['seo_title', t('Title in search results')],
  ['seo_description', t('Text in search results')],
  ['picture_texts', t('Descriptions of pictures')],
  ['counts_stock', t('Stock is counted')],
  ['in_stock', t('In stock or sold out')],
  ['backorders', t('Backorders allowed')],
  ['taxable', t('Tax is charged')],
  ['tax_class', t('Tax class')],
];

/** @param {string} kind @param {string} title @returns {Fields} */
const address = (kind, title) =>
  [
    ['name', t('Name')],
    ['first_name', t('First name')],
    ['last_name', t('Last name')],
    ['company', t('Company')],
    ['phone', t('Phone')],
    ['line1', t('Street')],
    ['house_number', t('House number')],
    ['line2', t('Second line')],
    ['district', t('District')],
    ['city', t('City')],
    ['region', t('Region')],
    ['postal_code', t('Postal code')],
    ['country', t('Country')],
  ].map(([part, label]) => [`${kind}_${part}`, `${title} · ${label}`]);

/** @returns {Fields} */
const person = () => [
  ['email', t('E-mail')],
  ['phone', t('Phone')],
  ['name', t('Name')],
  ['first_name', t('First name')],
  ['last_name', t('Last name')],
  ['date', t('Date')],
  ['note', t('Note')],
  ['id', t('Id in the old shop')],
  ...address('shipping', t('Shipping address')),
  ...address('billing', t('Billing address')),
];

/** @returns {Fields} */
const parcel = () => [
  ['order_no', t('Order number')],
  ['carrier', t('Carrier')],
  ['tracking_no', t('Tracking number')],
];

/** @returns {Fields} */
const order = () => [
  ['status', t('Status')],
  ['payment_status', t('Status of the payment')],
  ['shipping_status', t('Status of the shipment')],
  ['paid_at', t('Date of the payment')],
  ['shipped_at', t('Date of the shipment')],
  ['cancelled_at', t('Date of the cancellation')],
  ['cancelled', t('Cancelled')],
  ['source', t('Former shop')],
  ['sku', t('SKU')],
  ['title', t('Product')],
  ['quantity', t('Quantity')],
  ['price', t('Unit price')],
  ['line_total', t('Total of the item')],
  ['line_discount', t('Discount on the item')],
  ['discount', t('Discount')],
  ['shipping_fee', t('Shipping fee')],
  ['tax', t('Tax')],
  ['total', t('Total')],
  ['refunded', t('Refunded')],
  ['currency', t('Currency')],
  ['coupons', t('Coupons')],
  ['payment_method', t('Payment method')],
  ['payment_reference', t('Number of the payment')],
  ['shipping_method', t('Shipping method')],
];

/** @returns {Fields} */
const review = () => [
  ['rating', t('Stars')],
  ['review_title', t('Title')],
  ['review', t('Text')],
  ['reply', t('Your reply')],
  ['name', t('Name')],
  ['email', t('E-mail')],
  ['date', t('Date')],
  ['title', t('Product')],
  ['sku', t('SKU')],
  ['product', t('The product’s name in its web address')],
  ['status', t('Status')],
  ['pictures', t('Addresses of pictures')],
  ['id', t('Id in the old shop')],
];

/** @returns {Fields} */
const giftCard = () => [
  ['card_code', t('Code')],
  ['balance', t('Balance')],
  ['currency', t('Currency')],
  ['expires', t('Valid until')],
  ['email', t('E-mail')],
  ['status', t('Active')],
  ['blocked', t('Disabled')],
  ['cancelled_at', t('Date of the cancellation')],
  ['note', t('Note')],
  ['id', t('Id in the old shop')],
];

/** The fields that a mode reads, and those that it needs. @param {string} mode @returns {{ fields: Fields, needs: string }} */
function aboutMode(mode) {
  if (mode === 'customers') {
    return {
      fields: [
        ['marketing', t('Marketing by e-mail')],
        ['sms_marketing', t('Marketing by SMS')],
        ['status', t('Active')],
        ['blocked', t('Disabled')],
        ['level', t('Level')],
        ['tax_exempt', t('Exempt from tax')],
        ['tags', t('Tags')],
        ...person(),
      ],
      needs: t('Customers need an e-mail address or a telephone number.'),
    };
  }
  if (mode === 'orders') {
    return {
      fields: [...parcel(), ...order(), ...person()],
      needs: t('Orders need a number, a date, and a total or items with prices.'),
    };
  }
  if (mode === 'tracking') return { fields: parcel(), needs: t('Each row needs an order number and a tracking number.') };
  if (mode === 'reviews') return { fields: review(), needs: t('Reviews need a product, stars and a date.') };
  if (mode === 'gift_cards') return { fields: giftCard(), needs: t('Gift cards need a code and a balance.') };
  return { fields: goods(), needs: t('Products need a title and a price. Changes need a SKU, and a stock or a price.') };
}

/**
 * Returns the parameter `map` with another field for one column. A column that had this field loses it.
 * @param {Column[]} columns @param {number} changed @param {string} field
 */
function mapWith(columns, changed, field) {
  const meaning = (/** @type {string} */ name) => (name.startsWith('weight_') ? 'weight' : name);
  const mayRepeat = field === 'option' || field === 'attribute';
  const isTaken = (/** @type {string} */ other) => !mayRepeat && meaning(other) === meaning(field);
  return columns
    .map((column, at) => `${at + 1}=${at === changed ? field : isTaken(column.field) ? 'ignore' : column.field}`)
    .join(',');
}

/** @param {{ table: import('../../browser/types').ImportedTable, questions: import('../../browser/types').ImportQuestion[], busy: boolean, onAnswer: (some: object) => void }} props */
export function TableColumns({ table, questions, busy, onAnswer }) {
  const open = (/** @type {string} */ id) => questions.find(question => question.id === id && question.is_open);
  const [map, mode] = [open('map'), open('mode')];
  const isComplete = table.columns.some(column => column.is_imported);
  const { fields, needs } = aboutMode(table.mode);
  const isGoods = table.mode === 'products' || table.mode === 'changes';
  // The fields of goods decide between their two modes. Other fields must not change the mode that is shown.
  const assign = (/** @type {string} */ map) => onAnswer(isGoods ? { map } : { map, mode: table.mode });
  // An assignment for goods says nothing about other contents.
  const choose = (/** @type {string} */ next) =>
    onAnswer(isGoods && (next === 'products' || next === 'changes') ? { mode: next } : { mode: next, map: '' });
  const remark = (/** @type {Column} */ column) =>
    column.is_open ? t('please check') : isComplete && !column.is_imported && column.field !== 'ignore' && t('not imported');
  return html`
    <${Card} title=${t('What the columns mean')} note=${table.is_remembered ? t('as in an earlier import') : undefined}>
      <div class="import-run">
        <${Select}
          label=${t('What the table does')}
          value=${mode ? '' : table.mode}
          disabled=${busy}
          help=${mode && t('The table can be read in several ways. Only a table of changes sets the stock of existing SKUs.')}
          onInput=${(/** @type {string} */ value) => value && choose(value)}
          options=${[
            ...(mode ? [['', t('Choose…')]] : []),
            ['products', t('Creates products')],
            ['changes', t('Changes stock and prices')],
            ['customers', t('Creates customers')],
            ['orders', t('Adds past orders')],
            ['tracking', t('Adds tracking numbers')],
            ['reviews', t('Adds reviews')],
            ['gift_cards', t('Adds gift cards')],
          ]}
        />
        <div class="grid-2">
          ${table.columns.map((column, at) => html`
            <${Select}
              key=${at}
              label=${[column.name || `${t('Column')} ${at + 1}`, remark(column)].filter(Boolean).join(' · ')}
              value=${fields.some(([field]) => field === column.field) ? column.field : 'ignore'}
              disabled=${busy}
              help=${column.samples.join(' · ')}
              onInput=${(/** @type {string} */ field) => assign(mapWith(table.columns, at, field))}
              options=${[['ignore', t('Do not import')], ...fields]}
            />
          `)}
        </div>
        ${!isComplete && html`<p class="small warn">${needs}</p>`}
        ${isComplete && map && html`
          <div class="btn-row">
            <button type="button" class="btn" data-kind="main" disabled=${busy} onClick=${() => assign(map.answer)}>
              ${t('Confirm the columns')}
            </button>
          </div>
        `}
      </div>
    <//>
  `;
}

// The figures of the reports on buyers, by their names in the API, with their definitions.

import { t } from '../../../browser/lib/i18n.js';

/**
 * `terms` puts a ratio into words. `follows` marks a figure that changes after its period. `metric` is shown in its drill,
 * and `ordersOf` names the figure whose drill it shares.
 * @typedef {import('./figures.js').Term & { unit?: 'money' | 'minutes', terms?: (values: { part: number, n: number }) => string,
 *   isEstimate?: boolean, follows?: boolean, metric?: string, ordersOf?: string }} BuyerTerm
 * @typedef {{ title: string, empty: string, main: string[][], columns: string[], figures: Record<string, BuyerTerm> }} BuyerReport
 *   `main` has the rows of figures at the top, and `columns` those of the table of periods.
 */

/** @returns {BuyerReport} */
const customers = () => ({
  title: t('Customer report'),
  empty: t('Customers appear here when they register or pay an order.'),
  main: [
    ['new_customers', 'returning_customers', 'returning_share'],
    ['new_net_sales', 'returning_net_sales', 'registrations'],
  ],
  columns: [
    'new_customers',
    'returning_customers',
    'returning_orders',
    'returning_share',
    'new_net_sales',
    'returning_net_sales',
    'registrations',
  ],
  figures: {
    new_customers: { name: t('New customers'), about: t('Customers who paid their first order.'), metric: 'new_customers' },
    returning_customers: {
      name: t('Returning customers'),
      about: t(
        'Customers who paid an order that was not their first. Each counts once, so periods do not add up to the total. A new customer who orders again counts here too.',
      ),
      metric: 'orders',
    },
    returning_orders: {
      name: t('Repeat orders'),
      about: t('Paid orders that were not their customer’s first.'),
      metric: 'orders',
    },
    returning_share: {
      name: t('Share of repeat orders'),
      about: t('Repeat orders divided by first and repeat orders.'),
      terms: values => t('{part} of {n} order|{part} of {n} orders', values),
    },
    new_net_sales: {
      name: t('Sales of first orders'),
      about: t('The goods in customers’ first orders, less discounts and returns, without shipping and tax.'),
      unit: 'money',
      metric: 'net_sales',
    },
    returning_net_sales: {
      name: t('Sales of repeat orders'),
      about: t('The goods in all later orders, less discounts and returns, without shipping and tax.'),
      unit: 'money',
      metric: 'net_sales',
    },
    registrations: {
      name: t('Registrations'),
      about: t('People who created an account. Guests, imported customers and those whom you add do not count.'),
    },
  },
});

/** @returns {BuyerReport} */
const visitors = () => ({
  title: t('Visitor report'),
  empty: t('Visits are counted while the shop is open. Bots and your preview do not count.'),
  main: [
    ['visitors', 'page_views', 'conversion'],
    ['carts', 'open_carts', 'abandoned_carts', 'abandonment'],
  ],
  columns: ['visitors', 'page_views', 'buyers', 'conversion', 'carts', 'open_carts', 'abandoned_carts', 'abandonment'],
  figures: {
    visitors: {
      name: t('Visitors'),
      about: t(
        'People who opened your shop, told apart by network and browser, without cookies. An estimate with an error of about 2%. Each counts once, so periods do not add up to the total.',
      ),
      isEstimate: true,
    },
    page_views: { name: t('Page views'), about: t('Pages of your shop that were opened. Bots and your preview do not count.') },
    buyers: {
      name: t('Visitors who bought'),
      about: t('Customers who paid an order from a cart. Each counts once. Orders that you enter or import do not count.'),
      metric: 'orders',
    },
    conversion: {
      name: t('Conversion rate'),
      about: t(
        'Customers who paid an order from a cart, divided by visitors. An estimate, because the number of visitors is one.',
      ),
      terms: values => t('{part} of {n} visitor|{part} of {n} visitors', values),
      isEstimate: true,
    },
    carts: {
      name: t('Carts'),
      about: t('Carts that got their first product. Two that are merged at sign-in count as one.'),
      follows: true,
    },
    open_carts: {
      name: t('Open carts'),
      about: t('Carts that got their first product less than 24 hours ago, and have not become an order yet.'),
      follows: true,
    },
    abandoned_carts: {
      name: t('Abandoned carts'),
      about: t('Carts that did not become an order within 24 hours. The number is final 25 hours after the period.'),
      lessIsBetter: true,
      follows: true,
    },
    abandonment: {
      name: t('Abandonment rate'),
      about: t('Abandoned carts divided by all carts whose 24 hours have passed. Newer carts do not count yet.'),
      terms: values => t('{part} of {n} cart|{part} of {n} carts', values),
      lessIsBetter: true,
      follows: true,
    },
  },
});

/** @returns {BuyerReport} */
const payments = () => ({
  title: t('Payment report'),
  empty: t('Orders and their payments appear here as soon as they are placed.'),
  main: [['placed', 'gmv', 'payment_success', 'failed']],
  columns: ['placed', 'gmv', 'paid', 'captured', 'failed', 'closed', 'payment_success'],
  figures: {
    placed: { name: t('Orders placed'), about: t('All orders that were placed, paid or not.') },
    gmv: {
      name: t('Value of placed orders'),
      about: t(
        'The totals of all placed orders, paid or not, with shipping and tax, before any later change. Also known as GMV.',
      ),
      unit: 'money',
      ordersOf: 'placed',
    },
    began_payment: {
      name: t('Began to pay'),
      about: t('Orders of this period whose buyer has started a payment, or has chosen cash on delivery.'),
      follows: true,
    },
    paid: {
      name: t('Paid in full'),
      about: t('Orders of this period that have been paid in full, also after the period.'),
      follows: true,
    },
    shipped: {
      name: t('Shipped'),
      about: t('Orders of this period with at least one parcel. With cash on delivery, this comes before the payment.'),
      follows: true,
    },
    completed: {
      name: t('Completed'),
      about: t('Orders of this period that have been completed, also after the period.'),
      follows: true,
    },
    paid_orders: { name: t('Paid orders'), about: t('Orders that were paid in full in this period, by any method.') },
    captured: {
      name: t('Successful payments'),
      about: t('Attempts to pay in which the money arrived. An order can have several. Payments from the wallet do not count.'),
    },
    failed: {
      name: t('Failed payments'),
      about: t('Attempts to pay that were declined or ended with an error.'),
      lessIsBetter: true,
    },
    closed: {
      name: t('Abandoned payments'),
      about: t('Attempts to pay that ended without a result, mostly because the buyer left.'),
      lessIsBetter: true,
    },
    payment_success: {
      name: t('Payment success rate'),
      about: t('Successful payments divided by successful and failed ones. Abandoned payments do not count.'),
      terms: values => t('{part} of {n} attempt|{part} of {n} attempts', values),
    },
  },
});

/** @returns {BuyerReport} */
const coupons = () => ({
  title: t('Coupon report'),
  empty: t('Coupons appear here when they are claimed, printed or used.'),
  main: [
    ['redemptions', 'net_sales', 'discounts'],
    ['issued', 'redeemed', 'coupon_redemption'],
  ],
  columns: ['redemptions', 'net_sales', 'discounts', 'issued', 'redeemed', 'coupon_redemption'],
  figures: {
    redemptions: {
      name: t('Orders with a coupon'),
      about: t(
        'Paid orders with a coupon, whenever it was issued. An order with two different coupons counts for both, and once in the total. Imported orders count if they have the code of one of your coupons.',
      ),
      metric: 'orders',
    },
    net_sales: {
      name: t('Net sales'),
      about: t('The goods in orders with a coupon, less discounts and returns, without shipping and tax.'),
      unit: 'money',
      metric: 'net_sales',
    },
    discounts: {
      name: t('Coupon discounts'),
      about: t(
        'What coupons took off the goods, without tax. Automatic promotions and free shipping do not count. If your prices include tax, the order shows a larger discount: this one plus its tax.',
      ),
      unit: 'money',
      metric: 'coupon_discounts',
      ordersOf: 'net_sales',
      lessIsBetter: true,
    },
    issued: { name: t('Coupons issued'), about: t('Coupons that were claimed or printed.') },
    redeemed: {
      name: t('Coupons redeemed'),
      about: t('Coupons issued in this period that have been used, also after the period.'),
      follows: true,
    },
    coupon_redemption: {
      name: t('Redemption rate'),
      about: t('Coupons redeemed divided by coupons issued. It can rise as long as some are unused.'),
      terms: values => t('{part} of {n} coupon|{part} of {n} coupons', values),
      follows: true,
    },
  },
});

/** @param {string} ordersOf @param {string} name @param {string} about @returns {BuyerTerm} */
const duration = (ordersOf, name, about) => ({ name, about, ordersOf, unit: 'minutes', lessIsBetter: true });

/** @returns {BuyerReport} */
const fulfilment = () => ({
  title: t('Shipping report'),
  empty: t('Times appear here when orders are shipped or delivered.'),
  main: [
    ['dispatched', 'dispatch_median_minutes', 'dispatch_p90_minutes', 'dispatch_p95_minutes'],
    ['delivered', 'delivery_median_minutes', 'delivery_p90_minutes', 'delivery_p95_minutes'],
  ],
  columns: [
    'dispatched',
    'dispatch_median_minutes',
    'dispatch_p90_minutes',
    'delivered',
    'delivery_median_minutes',
    'delivery_p90_minutes',
  ],
  figures: {
    dispatched: {
      name: t('Orders shipped'),
      about: t('Orders whose first parcel left in this period. Imported orders count too, if they have the dates.'),
    },
    dispatch_median_minutes: duration(
      'dispatched',
      t('Median time to ship'),
      t('From the payment or confirmation to the first parcel. Half of the orders took no longer.'),
    ),
    dispatch_p90_minutes: duration(
      'dispatched',
      t('90% shipped within'),
      t('From the payment or confirmation to the first parcel. 9 of 10 orders took no longer.'),
    ),
    dispatch_p95_minutes: duration(
      'dispatched',
      t('95% shipped within'),
      t('From the payment or confirmation to the first parcel. 19 of 20 orders took no longer.'),
    ),
    delivered: { name: t('Orders delivered'), about: t('Orders whose last parcel was reported as delivered in this period.') },
    delivery_median_minutes: duration(
      'delivered',
      t('Median time to deliver'),
      t('From the first parcel to the delivery of all parcels. Half of the orders took no longer.'),
    ),
    delivery_p90_minutes: duration(
      'delivered',
      t('90% delivered within'),
      t('From the first parcel to the delivery of all parcels. 9 of 10 orders took no longer.'),
    ),
    delivery_p95_minutes: duration(
      'delivered',
      t('95% delivered within'),
      t('From the first parcel to the delivery of all parcels. 19 of 20 orders took no longer.'),
    ),
  },
});

/** By the last part of their paths. @type {Record<string, () => BuyerReport>} */
export const buyerReports = { customers, visitors, payments, coupons, fulfilment };

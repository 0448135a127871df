// What the pages that ship parcels have in common: the carrier, the tracking number, and printing.

import { get, send, useResource } from '../lib/api.js';
import { download } from '../../browser/lib/browser.js';
import { isLocal } from '../lib/foreign.js';
import { home } from '../../browser/lib/format.js';
import { OWN_DELIVERY, UNTRACKED_CARRIERS } from '../../browser/lib/fulfilment.js';
import { isAtHome, t } from '../../browser/lib/i18n.js';
import { shortNumber } from '../../browser/lib/orders.js';
import { href } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { html, useState } from '../../browser/lib/ui.js';
import { Button } from './actions.js';
import { Icon } from '../../browser/components/basic.js';
import { Dialog } from '../../browser/components/dialog.js';
import { useWrite } from './edit.js';
import { Select, Text } from '../../browser/components/fields.js';
import { Banner, Reason } from './state.js';
import { toast } from '../../browser/components/toast.js';

/** @typedef {import('./form.js').Bound} Bound */

export const SHIPMENT_EVENTS = ['created', 'corrected', 'tracked', 'delivered'].map(name => `fulfilment.shipment.${name}`);

const CARRIER_KEY = 'agora.carrier';
/** Returns the carrier that was last chosen in this browser. */
export const usualCarrier = () => localStorage.getItem(CARRIER_KEY) || OWN_DELIVERY;

/** @returns {import('../../browser/types').Carrier[] | undefined} */
const useCarriers = () => useResource('/carriers').data?.data;

/** @param {import('../../browser/types').Carrier} carrier */
const nameOf = carrier => (isAtHome('CN') ? carrier.chinese_name : carrier.name);

/** @param {{ code: string }} props */
export function CarrierName({ code }) {
  const known = useCarriers()?.find(one => one.code === code);
  return known ? nameOf(known) : (UNTRACKED_CARRIERS.get(code) ?? code);
}

/** Marks an order in a list whose buyer has left a note. @param {{ of: { note?: string } }} props */
export const NoteMark = ({ of: { note } }) =>
  note && html`
    <span class="tag note-mark" title=${note}>
      <${Icon} name="file-text" size="s" />
      ${t('Note')}
    </span>${' '}
  `;

/** The carriers that come first, by the shop's currency, which every role knows. @type {Record<string, string[]>} */
const LOCAL_CARRIERS = {
  CNY: [],
  EUR: ['dhl', 'deutsche post', 'hermes', 'dpd', 'gls', 'ups', 'fedex'],
  USD: ['usps', 'ups', 'fedex', 'dhl'],
};
const WORLDWIDE_CARRIERS = ['dhl', 'ups', 'fedex', 'dpd', 'gls'];
/** The choice of a carrier that is not listed. */
const TYPED = '*';

/** An empty `value` asks for a choice. @param {Bound} props */
export function CarrierField({ value, onInput, label, fault }) {
  const carriers = useCarriers();
  const [isTyped, setTyped] = useState(false);
  const names = new Map([...(carriers ?? []).map(one => /** @type {const} */ ([one.code, nameOf(one)])), ...UNTRACKED_CARRIERS]);
  const isUsed = (/** @type {string} */ code) =>
    code === value || carriers?.some(one => one.code === code && one.issues_waybills);
  const codes = new Set([...(LOCAL_CARRIERS[home.value] ?? WORLDWIDE_CARRIERS), ...names.keys()]);
  const options = [
    ...(value === '' && !isTyped ? [['', t('Choose a carrier')]] : []),
    [OWN_DELIVERY, t('Shop delivery')],
    ...[...codes].filter(code => names.has(code) && (isLocal(code) || isUsed(code))).map(code => [code, names.get(code)]),
  ];
  const isOther = isTyped || (carriers && !options.some(([code]) => code === value));
  /** @param {string} carrier @param {boolean} typed */
  const choose = (carrier, typed) => {
    localStorage.setItem(CARRIER_KEY, carrier);
    setTyped(typed);
    onInput(carrier);
  };
  return html`
    <${Select}
      label=${label}
      value=${isOther ? TYPED : value}
      options=${[...options, [TYPED, t('Another carrier…')]]}
      onInput=${(/** @type {string} */ code) => choose(code === TYPED ? '' : code, code === TYPED)}
    />
    ${isOther && html`
      <${Text}
        label=${t('Name of the carrier')}
        value=${value}
        fault=${fault}
        onInput=${(/** @type {string} */ name) => choose(name, true)}
      />
    `}
  `;
}

/** @param {Bound & { carrier: string }} props */
export function TrackingField({ carrier, ...more }) {
  const isIssued = useCarriers()?.find(one => one.code === carrier)?.issues_waybills;
  return html`
    <${Text}
      autocomplete="off"
      spellcheck=${false}
      placeholder=${isIssued ? t('Issued by the carrier') : t('Scan or type, if there is one')}
      ...${more}
    />
  `;
}

/** The `carrier` and `tracking_no` of a form. @param {import('./form.js').Binder} field */
export function parcelFields(field) {
  const carrier = field('carrier', t('Carrier'));
  const number = field('tracking_no', t('Tracking number'));
  /** A number rarely belongs to the shop's own delivery, so that has to be chosen again. @param {string} text */
  const type = text => {
    if (!number.value && carrier.value === OWN_DELIVERY) carrier.onInput('');
    number.onInput(text);
  };
  return html`
    <${CarrierField} ...${carrier} />
    <${TrackingField} autofocus carrier=${carrier.value} ...${number} onInput=${type} />
  `;
}

/**
 * Ships a whole order without a record of its parcel, which is all that a cluster can do before its upgrade is finished.
 * @param {{ order_no: string, carrier: string, tracking_no?: string, note?: string }} parcel
 */
export const shipWhole = ({ order_no, carrier, tracking_no, note }) =>
  send('POST', `/orders/${order_no}/ship`, { carrier: carrier === OWN_DELIVERY ? undefined : carrier, tracking_no, note });

/**
 * Downloads the papers of some parcels, or with `pending/` of some orders. The labels that a carrier prints itself are files of their own.
 * `onGaps` receives the numbers of the orders whose papers lack characters, and what to do about it.
 * @param {string} papers @param {string[]} ids @param {(orders: string[], advice?: string) => void} onGaps @param {object} [query]
 */
async function savePapers(papers, ids, onGaps, query) {
  const isPending = papers.startsWith('pending/');
  /** @param {string[]} some */
  const save = async some => {
    const { body, headers } = await get(`/shipments/${papers}`, { [isPending ? 'order_nos' : 'ids']: some.join(','), ...query });
    download(body, `${papers.replace('pending/', '')}-${isPending ? shortNumber(some[0]) : some[0]}.pdf`);
    const n = Number(headers.get('x-replaced-labels'));
    if (n)
      toast(
        t(
          '{n} parcel has the shop’s label, which the courier may refuse.|{n} parcels have the shop’s label, which the courier may refuse.',
          { n },
        ),
        { isWarning: true },
      );
    const orders = headers.get('x-unprintable-orders');
    const packages = headers.get('x-missing-fonts')?.replaceAll(',', ', ');
    const advice =
      packages && t('To print every letter, install {packages} on the shop’s servers and restart them.', { packages });
    if (orders) onGaps(orders.split(','), advice);
    else if (advice) toast(advice, { isWarning: true });
  };
  try {
    await save(ids);
  } catch (error) {
    const groups = /** @type {any} */ (error).body?.details?.groups;
    if (!groups) throw error;
    for (const group of groups) await save(group);
  }
}

/**
 * Downloads the labels or packing slips of some parcels. With `unshipped`, the `ids` are numbers of orders, which get a picking
 * list and slips for what is left to ship, from `location` if one is given.
 * @param {{ ids: string[], unshipped?: boolean, location?: string, size?: 's' }} props
 */
export function PrintButtons({ ids, unshipped, location, size }) {
  const { busy, problem, run } = useWrite(() => {});
  const [dismissed, dismiss] = useState(null);
  const [incomplete, setIncomplete] = useState(/** @type {string[]} */ ([]));
  const [advice, setAdvice] = useState(/** @type {string | undefined} */ (undefined));
  /** @param {string[]} orders @param {string} [next] */
  const onGaps = (orders, next) => {
    setIncomplete(known => [...new Set([...known, ...orders])]);
    setAdvice(next);
  };
  /** @param {string} papers @param {string} [layout] */
  const save = (papers, layout) => () =>
    run(() => savePapers(papers, ids, onGaps, { layout, location_id: location }), t('PDF downloaded'));
  if (!may('shipments:write')) return null;
  const n = ids.length;
  return html`
    ${unshipped ? html`
      <${Button} icon="clipboard-check" size=${size} busy=${busy} onClick=${save('pending/picking-list')}>
        ${t('Picking list')}
      <//>
    ` : html`
      <${Button} icon="printer" size=${size} busy=${busy} onClick=${save('labels', 'carrier')}>
        ${t('Label|Labels', { n })}
      <//>
    `}
    <${Button} icon="file-text" size=${size} busy=${busy} onClick=${save(unshipped ? 'pending/packing-slips' : 'packing-slips')}>
      ${t('Packing slip|Packing slips', { n })}
    <//>
    ${incomplete.length > 0 && html`
      <${Dialog} title=${t('Some characters couldn’t be printed')} onClose=${() => setIncomplete([])}>
        <div class="stack">
          <${Banner}
            tone="bad"
            text=${t('The papers of these orders show ? in their place. Complete them by hand before the parcels leave.')}
            detail=${advice}
          />
          ${incomplete.map(number => html`
            <a key=${number} href=${href(`/orders/${number}`)} target="_blank">
              ${shortNumber(number)}
            </a>
          `)}
        </div>
      <//>
    `}
    ${problem && problem !== dismissed && html`
      <${Dialog} title=${t('Couldn’t create the PDF')} onClose=${() => dismiss(problem)}>
        ${problem.body?.details?.layout ? html`
          <div class="stack">
            <${Banner} tone="bad" text=${t('The carrier hasn’t printed its labels.')} detail=${problem.body.detail} />
            <p class="small dim">${t('You can print the shop’s own labels instead. The courier may not accept them.')}</p>
            <${Button} icon="printer" busy=${busy} onClick=${save('labels', 'shop')}>
              ${t('Print the shop’s labels')}
            <//>
          </div>
        ` : problem.code?.startsWith('PROVIDER_') ? html`
          <${Banner} tone="bad" text=${t('The carrier has not issued every tracking number yet.')} detail=${problem.body.detail} />
        ` : html`
          <${Reason} of=${problem} />
        `}
      <//>
    `}
  `;
}

/** Fails if an order has got another address since it was read. @param {import('../../browser/types').Order[]} orders */
export async function checkAddresses(orders) {
  const check = async (/** @type {import('../../browser/types').Order} */ { order_no: no, short_no, address }) => {
    const [now] = (await get('/shipments/pending', { order_no: no })).body.data;
    if (now && JSON.stringify(now.order.address) !== JSON.stringify(address))
      throw new Error(
        t('The address of order {no} has just changed. Close this dialog, check the label, and ship again.', {
          no: short_no ?? no,
        }),
      );
  };
  await Promise.all(orders.map(check));
}

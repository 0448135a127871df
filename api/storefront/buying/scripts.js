// Asks for consent, and loads those of the merchant's scripts that have it. Only pages of the catalogue, the cart
// and `/checkout/thanks` have this module.

import { memory } from './memory.js';
import { SERVICES, removeCookies } from './trackers.js';

/** Time after which a visitor is asked again. */
const CONSENT_MS = 180 * 86_400_000;
/** Time for which the first event waits for a slow script. */
const LOAD_MS = 3_000;

/** @typedef {import('./trackers.js').Script} Script */
/** @type {{ scripts: Script[], pages: { role: string, title: string, href: string }[], words: Record<string, string> }} */
const { scripts, pages, words } = JSON.parse(document.querySelector('script[data-scripts]')?.getAttribute('data-scripts') ?? '');
const optional = scripts.filter(script => script.purpose !== 'NECESSARY');
/** @type {Script[]} */
let running = [];

/** @param {string} tag @param {object} properties @param {(Node | string)[]} children @returns {any} */
function element(tag, properties, ...children) {
  const made = Object.assign(document.createElement(tag), properties);
  made.append(...children);
  return made;
}

/** A consent covers only what the visitor has read, and the hosts that the script reached then. @param {Script} script */
const keyOf = ({ service, purpose, name, url, hosts }) => [service, purpose, name, url?.split('/')[2], ...hosts].join(' ');

/** @param {Script} script @returns {boolean | undefined} */
function choiceAbout(script) {
  const { choices, until } = memory.consent.get() ?? {};
  return until > Date.now() ? choices[keyOf(script)] : undefined;
}

/** @param {Script} script */
async function load(script) {
  const address = script.service in SERVICES ? SERVICES[script.service](script) : script.url;
  for (const src of [script.file, address].filter(Boolean))
    await new Promise(done => document.head.append(element('script', { src, onload: done, onerror: done })));
}

/** @param {string} type @param {object} detail */
const emit = (type, detail) => dispatchEvent(new CustomEvent(`agora:${type}`, { detail }));

/** Returns what the page of a product tells search engines. A theme may add other such elements. */
function viewed() {
  const { name, offers } = JSON.parse(
    document.querySelector('[data-scripts] + [type="application/ld+json"]')?.textContent ?? '{}',
  );
  if (!offers) return { items: [] };

  const price = Number(offers.price ?? offers.lowPrice);
  const sku_id = document.querySelector('[data-sku]')?.getAttribute('data-sku');
  return { currency: offers.priceCurrency, value: price, items: [{ sku_id, name, price, quantity: 1 }] };
}

/** Makes the scripts that run agree with the consent. Only a new page stops one. */
async function follow() {
  const allowed = scripts.filter(script => script.purpose === 'NECESSARY' || choiceAbout(script));
  if (allowed.length) memory.hasScripts.set(true);
  else memory.hasScripts.clear();

  // A service may write its cookies again while a page is left, so the next one removes them.
  for (const script of optional) if (choiceAbout(script) === false) removeCookies(script);

  if (String(allowed.map(keyOf)) === String(running.map(keyOf))) return;
  if (running.length) return location.reload();

  running = allowed;
  await Promise.race([Promise.all(allowed.map(load)), new Promise(done => setTimeout(done, LOAD_MS))]);
  emit('view', viewed());

  const purchase = memory.purchase.get();
  memory.purchase.clear();
  if (purchase) emit('purchase', purchase);
}

/** Shows the question. Refusing takes one click, like accepting. @returns {HTMLElement} */
function ask() {
  const groups = [...new Set(optional.map(script => script.purpose))].map(purpose => {
    const own = optional.filter(script => script.purpose === purpose);
    const box = element('input', { type: 'checkbox', checked: own.every(choiceAbout) });
    return { own, box, text: `${words[purpose]} (${own.map(script => script.name).join(', ')})` };
  });

  /** @param {string} label @param {boolean} [forAll] */
  const button = (label, forAll) => {
    const onclick = () => {
      const choices = groups.flatMap(({ own, box }) => own.map(script => [keyOf(script), forAll ?? box.checked]));
      memory.consent.set({ choices: Object.fromEntries(choices), until: Date.now() + CONSENT_MS });
      banner.remove();
      follow();
    };
    return element('button', { type: 'button', className: 'btn', onclick }, label);
  };

  const isSplit = groups.length > 1;
  const links = pages.filter(page => page.role === 'PRIVACY').map(({ href, title }) => element('a', { href }, title));
  const buttons = [button(words.none, false), isSplit ? button(words.some) : '', button(words.all, true)];
  /** @type {HTMLElement} */
  const banner = element(
    'section',
    { className: 'privacy-choice', ariaLabel: words.title, tabIndex: -1 },
    element('p', {}, words.question, ' ', ...links),
    ...groups.map(({ box, text }) => (isSplit ? element('label', { className: 'check' }, box, text) : element('b', {}, text))),
    element('div', { className: 'btn-row' }, ...buttons),
  );

  document.querySelector('.privacy-choice')?.remove();
  document.body.append(banner);
  return banner;
}

function start() {
  follow();
  addEventListener('storage', event => event.key === 'agora.shop.consent' && follow());
  addEventListener('pageshow', event => event.persisted && follow());
  if (!optional.length) return;

  const reopen = element('button', { type: 'button', className: 'privacy-link', onclick: () => ask().focus() }, words.title);
  (document.querySelector('.foot-end') ?? document.querySelector('body > footer') ?? document.body).append(
    element('p', {}, reopen),
  );
  if (optional.some(script => choiceAbout(script) === undefined)) ask();
}

// Services record the address of a page, and a redirect keeps the fragment of a private link.
const hasToken = /#[op]t_|[?&#]\w*(token|preview|password)=/.test(location.href);
if (!hasToken) start();

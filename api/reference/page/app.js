// The API reference: its frame, and the page for each address.

import { Icon } from '../../browser/components/basic.js';
import { Toasts } from '../../browser/components/toast.js';
import { chooseLanguage, selectArea, t } from '../../browser/lib/i18n.js';
import { restoredScroll } from '../../browser/lib/router.js';
import { html, render, signal, useLayoutEffect, useState } from '../../browser/lib/ui.js';
import { ErrorsPage } from './errors.js';
import { EventTypePage, EventTypesPage } from './events.js';
import { Navigation } from './navigation.js';
import { OperationPage } from './operation.js';
import { ResourcePage, StartPage } from './overview.js';
import { loadReference } from './reference.js';

/** @typedef {import('./reference.js').Reference} Reference */

const address = signal(location.hash);
addEventListener('hashchange', () => (address.value = location.hash));

/** @param {{ title: string, children: any }} props */
const Nothing = ({ title, children }) => html`
  <div class="empty">
    <${Icon} name="circle-help" />
    <h1>${title}</h1>
    ${children}
  </div>
`;

/** @param {Reference} reference @param {string} hash @returns {{ title: string, page: any, tag?: string, anchor?: string }} */
function pageAt(reference, hash) {
  const [, kind, name] = hash.split('/');
  const operation = kind === 'operations' && reference.operations.find(one => one.id === name);
  const resource = kind === 'resources' && reference.resources.find(one => one.name === name);
  if (operation) {
    return {
      title: operation.title,
      tag: operation.tag,
      page: html`<${OperationPage} key=${name} reference=${reference} operation=${operation} />`,
    };
  }
  if (resource) return { title: t(resource.title), tag: name, page: html`<${ResourcePage} resource=${resource} />` };
  if (kind === 'errors') return { title: t('Errors'), anchor: name, page: html`<${ErrorsPage} reference=${reference} marked=${name} />` };
  if (kind === 'events') {
    const page = name ? html`<${EventTypePage} key=${name} reference=${reference} name=${name} />` : html`<${EventTypesPage} />`;
    return { title: name || t('Event types'), page };
  }
  if (!kind) return { title: t('Introduction'), page: html`<${StartPage} reference=${reference} />` };
  const title = t('This version of the API has no such page');
  return {
    title,
    page: html`
      <${Nothing} title=${title}>
        <a href="#/">${t('Introduction')}</a>
      <//>
    `,
  };
}

/** @param {{ reference: Reference }} props */
function App({ reference }) {
  const [isOpen, setOpen] = useState(false);
  const { title, page, tag, anchor } = pageAt(reference, address.value);
  useLayoutEffect(() => {
    document.title = `${title} · Agora API`;
    setOpen(false);
    const target = anchor && document.getElementById(anchor);
    if (target) target.scrollIntoView();
    else scrollTo(0, restoredScroll());
  }, [address.value]);
  return html`
    <header class="top">
      <a class="brand" href="#/">
        <img src="console/style/mark.svg" alt="" width="24" height="24" />
        Agora <span class="dim">API</span>
      </a>
      <span class="tag">${reference.document.info.version}</span>
      <a class="btn push" data-kind="quiet" href="console/">
        ${t('Console')}
      </a>
      <button type="button" class="btn opener" aria-expanded=${isOpen} onClick=${() => setOpen(!isOpen)}>
        <${Icon} name=${isOpen ? 'x' : 'search'} size="s" />
        ${t('Contents')}
      </button>
    </header>
    <${Navigation} reference=${reference} here=${address.value || '#/'} tag=${tag} isOpen=${isOpen} onLeave=${() => setOpen(false)} />
    <main>${page}</main>
    <${Toasts} />
  `;
}

await chooseLanguage('reference');
await selectArea('reference');
const shown = await loadReference().then(
  reference => html`<${App} reference=${reference} />`,
  error => html`
    <${Nothing} title=${t('The reference could not be loaded')}>
      <p>${error.message}</p>
      <button type="button" class="btn" onClick=${() => location.reload()}>
        ${t('Try again')}
      </button>
    <//>
  `,
);
render(shown, document.body);

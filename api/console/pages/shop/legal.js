// All legal texts on one screen, published with one button, and how buyers accept them.

import { get, getPages, Problem, refresh, send, useResource } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html } from '../../../browser/lib/ui.js';
import { useSetting } from '../../components/choices.js';
import { useEditor } from '../../components/edit.js';
import { Check, Select, Text } from '../../../browser/components/fields.js';
import { differingLines, MarkdownField } from '../../components/markdown.js';
import { Card, Page, UnloadedCard } from '../../components/page.js';
import { useShopLanguages } from '../../components/translations.js';
import { pageBadge, roleNames, useExpected } from './page-words.js';

/** @typedef {import('../../../browser/types').Page} LegalPage */
/** @typedef {import('../../../browser/types').PageOutline} Outline */

/** @param {string} role */
const plainField = role => `${role}_is_plain`;

/** Reads the pages that have a role, with their texts. @type {typeof get} */
async function readLegal(path, query, signal) {
  const { headers, body } = await getPages(path, query, signal);
  const listed = body.data.filter((/** @type {LegalPage} */ page) => page.role);
  const replies = await Promise.all(listed.map((/** @type {LegalPage} */ page) => get(`${path}/${page.id}`, {}, signal)));
  return { headers, body: Object.fromEntries(replies.map(reply => [reply.body.role, reply.body])) };
}

export default function Legal() {
  const pages = useResource('/pages', {}, readLegal);
  const outlines = useResource('/pages/outlines');
  const { shop, error } = useShopLanguages();
  const checkout = useSetting('/config/checkout');
  return html`
    <${Page}
      editNeeds="catalog:write"
      width="narrow"
      title=${t('Legal pages')}
      note=${t('Paste your texts and publish them together. They are linked in the footer, the checkout and e-mails.')}
      call=${{ path: '/pages' }}>
      ${pages.data && outlines.data && shop ? html`
        <${Editor} pages=${pages.data} outlines=${outlines.data.data} country=${shop.country} checkout=${checkout} />
      ` : html`
        <${UnloadedCard} error=${pages.error ?? outlines.error ?? error} rows=${9} />
      `}
    <//>
  `;
}

/** @param {{ pages: Record<string, LegalPage | undefined>, outlines: Outline[], country: string, checkout?: any }} props */
function Editor({ pages, outlines, country, checkout }) {
  const isExpected = useExpected(country);
  const roles = outlines.map(one => one.role);
  const titleOf = (/** @type {Outline} */ { role, title }) => pages[role]?.title ?? title;
  const consents = {
    '': t('Only links to the pages'),
    NOTICE: t('A sentence above the order button'),
    CHECKBOX: t('A box that buyers must tick'),
  };
  /** @type {Record<string, any>} */
  const loaded = {
    ...Object.fromEntries(roles.map(role => [role, pages[role]?.body ?? ''])),
    ...Object.fromEntries(roles.map(role => [plainField(role), !pages[role] || pages[role].body_format === 'PLAIN'])),
    consent: checkout?.consent ?? '',
    version: JSON.stringify(
      Object.fromEntries([...roles.map(role => [role, pages[role]?.version ?? 0]), ['consent', checkout?.version]]),
    ),
  };
  /** @param {Outline} outline @param {string} body @param {number} version */
  const publish = ({ role, title }, body, version) => {
    const page = pages[role];
    const body_format = editor.values[plainField(role)] ? 'PLAIN' : page?.body_format && 'MARKDOWN';
    if (page) return send('PATCH', `/pages/${page.id}`, { body, body_format, status: 'PUBLISHED' }, { version });
    return send('POST', '/pages', { title, body, body_format, role, status: 'PUBLISHED' });
  };
  /** @type {ReturnType<typeof useEditor>} */
  const editor = useEditor(loaded, {
    path: '/pages',
    verb: t('Publish'),
    fields: [
      ...outlines.map(one => ({
        name: one.role,
        label: titleOf(one),
        show: (/** @type {string} */ text) => differingLines(text, [editor.values[one.role], loaded[one.role]]),
      })),
      {
        name: 'consent',
        label: t('Consent in the checkout'),
        show: (/** @type {keyof typeof consents} */ mode) => consents[mode],
      },
    ],
    send: async (changes, known) => {
      const versions = JSON.parse(String(known));
      const errors = [];
      /** @type {Record<string, any>[]} */
      const [saved, own] = [{}, JSON.parse(editor.values.version)];
      // One faulty text does not hold back the others, and the next attempt skips those.
      for (const outline of outlines) {
        const { role } = outline;
        const plain = plainField(role);
        const hasNewText = role in changes && (changes[role] !== loaded[role] || pages[role]?.status !== 'PUBLISHED');
        const hasNewFormat = !!pages[role] && plain in changes && changes[plain] !== loaded[plain];
        if (!hasNewText && !hasNewFormat) continue;

        const body = changes[role] ?? loaded[role];
        try {
          own[role] = (await publish(outline, body, versions[role])).version;
          saved[role] = body;
          saved[plain] = editor.values[plain];
        } catch (error) {
          if (!(error instanceof Problem) || ![400, 409].includes(error.status)) throw error;
          errors.push({ code: 'INVALID', pointer: `/${role}`, message: error.words });
        }
      }
      if ('consent' in changes && changes.consent !== loaded.consent) {
        const body = { consent: changes.consent || null };
        own.consent = (await send('PATCH', '/config/checkout', body, { version: versions.consent })).version;
        saved.consent = changes.consent;
      }
      refresh();
      if (!errors.length) return;
      editor.settle({ ...saved, version: JSON.stringify(own) });
      throw new Problem(400, { errors: /** @type {any} */ (errors) });
    },
  });
  /** @param {Outline} outline */
  const box = outline => {
    const { role } = outline;
    const [page, name] = [pages[role], roleNames()[role]];
    const notes = [name !== titleOf(outline) && name, !isExpected(role) && t('Optional')].filter(Boolean);
    const Body = editor.values[plainField(role)] ? Text : MarkdownField;
    return html`
      <div class="card-part stack" data-gap="s" key=${role}>
        <${Body} lines=${6} ...${editor.field(role, titleOf(outline))} />
        <${Check} ...${editor.field(plainField(role), t('Show exactly as pasted'))} />
        <div class="line small" data-wrap>
          ${(page || isExpected(role)) && pageBadge(page)}
          <span class="faint">${notes.join(' · ')}</span>
          <span class="end">
            ${page ? html`
              <a href=${href(`/shop/pages/${page.id}`)}>${t('Status, address and languages')}</a>
            ` : (
              !editor.values[role] && html`<a href=${href('/shop/pages/new', { role })}>${t('Begin with an outline')}</a>`
            )}
          </span>
        </div>
      </div>
    `;
  };
  return html`
    <div class="beside">
      <fieldset class="bare" disabled=${!may('catalog:write')}>
        <div class="card legal-texts">${outlines.map(box)}</div>
      </fieldset>
      ${checkout && html`
        <${Card} title=${t('Checkout')}>
          <${Select}
            ...${editor.field('consent', t('Consent in the checkout'))}
            options=${Object.entries(consents)}
            disabled=${!may('settings:write')}
            help=${t(
              'With a sentence or a box, buyers accept your terms and your page on returns. Each order keeps the accepted texts.',
            )}
          />
        <//>
      `}
    </div>
    ${editor.view}
  `;
}

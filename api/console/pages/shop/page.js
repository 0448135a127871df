// One page of the storefront, in all its languages.

import { Problem, send, useList, useResource } from '../../lib/api.js';
import { shopLanguages, t } from '../../../browser/lib/i18n.js';
import { beforeLeaving, go, route } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html, useLayoutEffect, useRef, useState } from '../../../browser/lib/ui.js';
import { Icon, Tool } from '../../../browser/components/basic.js';
import { useEditor, useWrite } from '../../components/edit.js';
import { Check, Segments, Select, Text } from '../../../browser/components/fields.js';
import { Optional } from '../../components/inputs.js';
import { differingLines, MarkdownField } from '../../components/markdown.js';
import { Confirm } from '../../components/overlay.js';
import { Card, Page, UnloadedPage } from '../../components/page.js';
import { Banner } from '../../components/state.js';
import { languageOptions, useShopLanguages } from '../../components/translations.js';
import { pageBadge, roleNames } from './page-words.js';

const TEXTS = ['title', 'body', 'description'];
/** The names of the fields of translations, such as `de.title`. Each is a field of its own, so two translators do not clash. */
const translatedNames = () => Object.keys(shopLanguages).flatMap(code => TEXTS.map(name => `${code}.${name}`));

/** @param {any} page */
function fieldsOf({
  translations = {},
  version,
  status = 'DRAFT',
  role = null,
  title = '',
  slug = '',
  body = '',
  body_format = null,
  description = '',
}) {
  const text = (/** @type {string[]} */ [code, name]) => translations?.[code]?.[name] ?? '';
  const others = Object.fromEntries(translatedNames().map(name => [name, text(name.split('.'))]));
  return { ...others, version, status, role, title, slug, body, body_format, description };
}

/** @param {Record<string, any>} fields */
function requestOf(fields) {
  /** @type {any} */
  const request = {};
  for (const [name, value] of Object.entries(fields)) {
    const [code, text] = name.split('.');
    if (text) ((request.translations ??= {})[code] ??= {})[text] = value || null;
    else request[name] = name === 'title' ? value : value || null;
  }
  return request;
}

/** @param {{ id: string }} props */
export default function ShopPage({ id }) {
  const isNew = id === 'new';
  const { role } = route.value.query;
  const [isLeaving, setLeaving] = useState(false);
  const { data, error } = useResource(isNew ? role && '/pages/outlines' : !isLeaving && `/pages/${id}`);
  const onDeleted = () => {
    setLeaving(true);
    beforeLeaving(null);
    go('/shop/pages');
  };
  const languages = useShopLanguages();
  // What has been typed stays if somebody deletes the page.
  const last = useRef(data);
  last.current = data ?? last.current;
  const isLoaded = languages.shop && (last.current || (isNew && !role));
  if (!isLoaded) return html`<${UnloadedPage} back=${['/shop/pages', t('Pages')]} error=${error ?? languages.error} />`;
  const outline = isNew && data?.data.find((/** @type {any} */ one) => one.role === role);
  return html`<${Editor} page=${isNew ? {} : last.current} isGone=${error?.status === 404} ...${{ outline, languages, onDeleted }} />`;
}

/** @param {{ page: any, outline?: object, isGone: boolean, onDeleted: () => void, languages: ReturnType<typeof useShopLanguages> }} props */
function Editor({ page, outline, isGone, onDeleted, languages: { own, further } }) {
  const path = `/pages/${page.id}`;
  const exists = !!page.id && !isGone;
  const loaded = fieldsOf(page);
  const [language, setLanguage] = useState(own);
  const [isDeleting, setDeleting] = useState(false);
  const others = (useList('/pages').data?.data ?? []).filter((/** @type {any} */ one) => one.id !== page.id);
  const roles = Object.entries(roleNames()).filter(([role]) => !others.some((/** @type {any} */ one) => one.role === role));
  /** @type {Record<string, string>} */
  const labels = { title: t('Title'), body: t('Content'), description: t('Description for search engines') };
  const statuses = { DRAFT: t('Draft'), PUBLISHED: t('Published') };
  /** @type {ReturnType<typeof useEditor>} */
  const editor = useEditor(loaded, {
    path,
    fields: [
      ...[...TEXTS, ...translatedNames()].map(name => {
        const [text, code] = name.split('.').reverse();
        const show = (/** @type {string} */ value) =>
          differingLines(value, [editor.values[name], /** @type {any} */ (loaded)[name]]);
        return {
          name,
          label: code ? `${labels[text]} · ${shopLanguages[code]}` : labels[text],
          show: text === 'body' ? show : undefined,
        };
      }),
      { name: 'status', label: t('Status'), show: (/** @type {keyof typeof statuses} */ status) => statuses[status] },
      { name: 'role', label: t('Legal page'), show: role => roleNames()[role] },
    ],
    fieldAt: pointer => pointer.replace(/^\/(translations\/)?/, '').replace('/', '.'),
    send: async (changes, version) => {
      if (exists) return void (await send('PATCH', path, requestOf(changes), { version }));
      const given = Object.entries({ ...loaded, ...changes }).filter(
        ([name, value]) => name === 'title' || (value && name !== 'version'),
      );
      return `/shop/pages/${(await send('POST', '/pages', requestOf(Object.fromEntries(given)))).id}`;
    },
  });
  const { field, values, problem } = editor;
  useLayoutEffect(() => void (outline && editor.set(outline)), []);
  useLayoutEffect(() => {
    const name = [...TEXTS, ...translatedNames()].find(one => editor.fault(`/${one}`));
    if (name) setLanguage(name.includes('.') ? name.split('.')[0] : own);
  }, [problem]);
  const prefix = language === own ? '' : `${language}.`;
  // A translation stays editable after its language is no longer offered.
  const offered = [
    ...new Set([
      own,
      ...further,
      ...translatedNames()
        .filter(name => values[name])
        .map(name => name.split('.')[0]),
    ]),
  ];
  const text = (/** @type {string} */ name) => ({ ...field(prefix + name, labels[name]), key: prefix + name, lang: language });
  const Body = values.body_format === 'PLAIN' ? Text : MarkdownField;
  const isSlugTaken = problem instanceof Problem && problem.code === 'DUPLICATE_EXTERNAL_ID';
  const mayWrite = may('catalog:write');
  return html`
    <${Page}
      editNeeds="catalog:write"
      width="narrow"
      title=${page.title ?? t('New page')}
      back=${['/shop/pages', t('Pages')]}
      badge=${exists && pageBadge(page)}
      object=${page.id}
      call=${exists ? { path } : undefined}
      actions=${
        exists && html`
          ${page.status === 'PUBLISHED' && html`
            <a class="btn" href=${`/pages/${page.slug}${prefix && `?lang=${language}`}`} target="_blank">
              <${Icon} name="external-link" size="s" />
              ${t('View in shop')}
            </a>
          `}
          ${mayWrite && html`<${Tool} kind="quiet" icon="trash-2" label=${t('Delete')} onClick=${() => setDeleting(true)} />`}
        `
      }>
      ${isGone && html`<${Banner} tone="warn" text=${t('Somebody has deleted this page. Saving a change creates it again.')} />`}
      ${offered.length > 1 && html`
        <div class="languages">
          <${Segments} label=${t('Language')} value=${language} options=${languageOptions(offered)} onInput=${setLanguage} />
        </div>
      `}
      <fieldset class="beside bare" disabled=${!mayWrite}>
        <${Card} label=${t('Page')}>
          <div class="stack">
            <${Text} autofocus=${!page.id} placeholder=${prefix && values.title} ...${text('title')} />
            <${Body}
              lines=${20}
              ...${text('body')}
              help=${
                prefix
                  ? t('What you leave empty is shown in the original.')
                  : values.body.includes('[[') && t('Replace each note in double brackets. An outline is not legal advice.')
              }
            />
            <${Check}
              label=${t('Show exactly as pasted')}
              value=${values.body_format === 'PLAIN'}
              onInput=${(/** @type {boolean} */ isPlain) => editor.set({ body_format: isPlain ? 'PLAIN' : null })}
            />
          </div>
        <//>
        <div class="stack">
          <${Card} title=${t('Visibility')}>
            <div class="stack">
              <${Select} ...${field('status', t('Status'))} options=${Object.entries(statuses)} />
              <${Optional}
                ...${field('role', t('Legal page'))}
                none=${t('No')}
                options=${roles}
                help=${t('Legal pages are linked in the footer, the checkout and e-mails.')}
              />
            </div>
          <//>
          <${Card} title=${t('Links and search')}>
            <div class="stack">
              <${Text}
                ...${field('slug', t('Address in the shop'))}
                fault=${isSlugTaken ? problem.words : editor.fault('/slug')}
                autocapitalize="none"
                placeholder=${t('Made from the title')}
                help=${
                  page.status === 'PUBLISHED' && values.slug !== page.slug
                    ? t('The old address will lead to the new one.')
                    : values.slug && `/pages/${values.slug}`
                }
              />
              <${Text}
                lines=${3}
                ...${text('description')}
                onInput=${(/** @type {string} */ typed) => editor.set({ [`${prefix}description`]: typed.replace(/\n/g, ' ') })}
                help=${t('If empty, the beginning of the page is used.')}
              />
            </div>
          <//>
        </div>
      </fieldset>
      ${editor.view}
      ${isDeleting && html`<${Delete} page=${page} onDeleted=${onDeleted} onClose=${() => setDeleting(false)} />`}
    <//>
  `;
}

/** @param {{ page: import('../../../browser/types').Page, onDeleted: () => void, onClose: () => void }} props */
function Delete({ page, onDeleted, onClose }) {
  const { busy, problem, run } = useWrite(onClose);
  const links = useResource('/config/look/links').data?.data.filter((/** @type {any} */ link) => link.id === page.id) ?? [];
  const remove = () => send('DELETE', `/pages/${page.id}`, undefined, { version: page.version }).then(onDeleted);
  return html`
    <${Confirm}
      title=${t('Delete {name}?', { name: page.title })}
      verb=${t('Delete')}
      ...${{ busy, problem, onClose }}
      onConfirm=${() => run(remove, t('Deleted'))}>
      <p>${t('This deletes it in all languages. To only hide it, make it a draft.')}</p>
      ${links.length > 0 && html`
        <${Banner}
          tone="warn"
          text=${t(
            '{n} link in your menus or on the home page leads to it, and will be hidden.|{n} links in your menus or on the home page lead to it, and will be hidden.',
            { n: links.length },
          )}
        />
      `}
      ${page.role && html`
        <${Banner}
          tone="warn"
          text=${t('The footer and the checkout will lack this legal page. Orders keep the text that their buyers accepted.')}
        />
      `}
    <//>
  `;
}

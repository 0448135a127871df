// The draft of the look. The server checks it, and makes a page of the shop with it, while it is typed.

import { calculate, get, Problem, send, useResource } from '../../../lib/api.js';
import { loadArea, shopLanguages, t } from '../../../../browser/lib/i18n.js';
import { may } from '../../../lib/session.js';
import { useEffect, useMemo, useState } from '../../../../browser/lib/ui.js';
import { tidy, useEditor } from '../../../components/edit.js';
import { merged } from './merge.js';
import { describe, labels } from './words.js';

export const PATH = '/config/look';
/** Time without typing after which the preview follows, in ms. */
const PAUSE_MS = 250;

/** @typedef {ReturnType<typeof useLook>} LookEditor */
/** @typedef {{ name: string | null, status: string }} Target */

/** Omits empty fields, which the API rejects. Rows stay, so that errors point to them. @param {any} value @returns {any} */
function filled(value) {
  if (Array.isArray(value)) return value.map(row => filled(row) ?? {});
  if (!value || typeof value !== 'object') return value === '' ? undefined : (value ?? undefined);
  const parts = Object.entries(value).map(([name, part]) => [name, filled(part)]);
  const kept = parts.filter(([, part]) => part !== undefined);
  return kept.length ? Object.fromEntries(kept) : undefined;
}

/** Returns a page of the shop with a look. @param {string} path @param {object} look @param {AbortSignal} signal */
export async function previewOf(path, look, signal) {
  const ask = async (/** @type {string} */ to) =>
    (await calculate(`${PATH}/preview?${new URLSearchParams({ path: to })}`, look, signal)).body;
  const page = await ask(path);
  return page.location?.startsWith('/') ? ask(page.location) : page;
}

/** Reads the last names of deleted targets, which only the audit trail has. @param {Record<string, Target>} targets */
function useFormerNames(targets) {
  const [names, setNames] = useState(/** @type {Record<string, string>} */ ({}));
  const deleted = Object.keys(targets).filter(id => targets[id].status === 'DELETED');
  useEffect(() => {
    for (const id of may('audit:read') ? deleted.filter(one => !(one in names)) : [])
      get('/audit', { object: id, limit: 1 }).then(
        ({ body }) => {
          const name = body.data[0]?.changes.find((/** @type {any} */ change) => change.aggregate_id === id)?.name;
          setNames(known => ({ ...known, [id]: name }));
        },
        () => {},
      );
  }, [deleted.join()]);
  return names;
}

/** Reads the shop, and the texts of its language for `firstText`. @type {typeof get} */
async function withTexts(path, query, signal) {
  const reply = await get(path, query, signal);
  await loadArea(reply.body.language, 'storefront');
  return reply;
}

export function useLook() {
  const { data, error } = useResource(PATH);
  const { data: shop, error: shopError } = useResource('/storefront/shop', {}, withTexts);
  const { data: saved } = useResource(`${PATH}/links`);
  const [translation, setTranslation] = useState('');
  const [path, setPath] = useState('/');
  const [preview, setPreview] = useState(/** @type {{ page?: any, problem?: any }} */ ({}));
  /** The pages, categories and products that the draft names. */
  const [targets, setTargets] = useState(/** @type {Record<string, Target>} */ ({}));
  const remember = (/** @type {(Target & { id: string })[]} */ links) =>
    setTargets(known => ({ ...known, ...Object.fromEntries(links.map(link => [link.id, link])) }));
  useEffect(() => remember(saved?.data ?? []), [saved]);
  const formerNames = useFormerNames(targets);

  const editor = useEditor(data, {
    path: PATH,
    fields: Object.entries(labels()).map(([name, label]) => ({ name, label, show: value => describe(value, targets) })),
    send: async (changes, version) => {
      const { body: theirs } = await get(PATH);
      let isClash = false;
      const look = merged(filled(base), filled({ ...base, ...changes }), filled(theirs), () => (isClash = true));
      // A clash is rejected until the person has seen their version.
      await send('PUT', PATH, look, { version: isClash ? version : theirs.version });
    },
  });
  /** The version on which the draft is based. @type {any} */
  const base = useMemo(() => data, [editor.values.version]);

  const draft = data && JSON.stringify(filled(tidy(editor.values)));
  const language = translation || shop?.language;
  useEffect(() => {
    if (!draft) return;
    const stop = new AbortController();
    const address = new URL(path, location.origin);
    if (language) address.searchParams.set('lang', language);
    const timer = setTimeout(async () => {
      try {
        const page = await previewOf(address.pathname + address.search, JSON.parse(draft), stop.signal);
        setPreview({ page });
        remember(page.links);
      } catch (problem) {
        if (!stop.signal.aborted) setPreview(({ page }) => ({ page, problem }));
      }
    }, PAUSE_MS);
    return () => {
      clearTimeout(timer);
      stop.abort();
    };
  }, [draft, path, language]);

  const problem = editor.problem ?? preview.problem;
  /** Returns the server's first error in a field or below it. @param {string} at */
  const errorIn = at =>
    problem instanceof Problem ? problem.body.errors?.find(one => `${one.pointer}/`.startsWith(`/${at}/`)) : undefined;
  /** @param {string} at */
  const field = (at, label = labels()[at]) => {
    const { value, onInput } = editor.field(at, label);
    const wrong = errorIn(at);
    const fault = wrong && /** @type {Problem} */ (problem).at(wrong.pointer);
    return { label, value, fault, onInput: (/** @type {any} */ next) => onInput(filled(next)) };
  };
  /** Binds a text in the chosen language. @param {string} at */
  const text = (at, label = labels()[at], placeholder = '') => {
    const { value, onInput, fault } = field(at, label);
    const key = translation || 'default';
    const first = value && !value.default && t('Write this text in {language} too', { language: shopLanguages[shop?.language] });
    return {
      label: translation ? `${label} (${shopLanguages[translation]})` : label,
      value: value?.[key] ?? '',
      placeholder: value?.default ?? placeholder,
      fault: first || fault,
      onInput: (/** @type {string} */ next) => onInput({ ...value, [key]: next }),
    };
  };
  return {
    ...editor,
    ...{ field, text, errorIn, targets, formerNames, remember, preview, path, setPath, shop, translation, setTranslation },
    isLoaded: !!data && !!(shop || shopError),
    error,
  };
}

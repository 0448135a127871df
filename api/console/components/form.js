// A form that tracks changes. JSON pointers assign the API's errors to fields.

import { t } from '../../browser/lib/i18n.js';
import { html, useLayoutEffect, useState } from '../../browser/lib/ui.js';
import { useKeys } from '../lib/keys.js';
import { beforeLeaving } from '../../browser/lib/router.js';
import { Icon } from '../../browser/components/basic.js';

/**
 * Keeps edits apart from the loaded values, so that only changed fields are saved.
 * @template {object} T @param {T | undefined} loaded
 */
export function useForm(loaded) {
  const [edits, setEdits] = useState(/** @type {Partial<T>} */ ({}));
  const [problem, setProblem] = useState(/** @type {import('../lib/api.js').Problem | null} */ (null));
  const values = /** @type {T} */ ({ ...loaded, ...edits });
  const changed = Object.keys(edits).filter(
    name => JSON.stringify(/** @type {any} */ (edits)[name]) !== JSON.stringify(/** @type {any} */ (loaded)?.[name]),
  );
  return {
    values,
    changed,
    problem,
    setProblem,
    /** @param {Partial<T>} some */ set: some => {
      setEdits(all => ({ ...all, ...some }));
      setProblem(known => known?.without?.(Object.keys(some)) ?? null);
    },
    reset: () => {
      setEdits({});
      setProblem(null);
    },
  };
}

/**
 * @typedef {{ label: string, value: any, onInput: (value: any) => void, fault?: string }} Bound
 * @typedef {(path: string, label: string) => Bound} Binder returns the props of the field at a path such as tiers/0/off_minor
 */

/** @param {any} whole @param {string[]} path @param {unknown} value @returns {any} */
function replaced(whole, [name, ...rest], value) {
  if (name === undefined) return value;
  const part = replaced(whole?.[name], rest, value);
  return Array.isArray(whole) ? whole.with(Number(name), part) : { ...whole, [name]: part };
}

/** @param {any} values @param {(some: object) => void} set @param {any} problem @returns {Binder} */
export const bind = (values, set, problem) => (path, label) => {
  const [name, ...rest] = path.split('/');
  const value = rest.reduce((part, key) => part?.[key], values[name]);
  return {
    label,
    value,
    onInput: next => set({ [name]: replaced(values[name], rest, next) }),
    fault: problem?.at?.(`/${path}`, value),
  };
};

/** Input that is not a stored resource. @param {any} defaults @param {any} [problem] the error of the latest attempt to send it */
export function useDraft(defaults, problem) {
  const { values, changed, set } = useForm(defaults);
  return { values, changed, set, field: bind(values, set, problem) };
}

/** Asks before the page is left with unsaved input. @param {boolean} unsaved */
export function useGuard(unsaved) {
  useLayoutEffect(() => {
    if (!unsaved) return;
    /** @param {BeforeUnloadEvent} event */
    const warn = event => event.preventDefault();
    addEventListener('beforeunload', warn);
    beforeLeaving(() => confirm(t('Leave this page without saving your changes?')));
    return () => {
      removeEventListener('beforeunload', warn);
      beforeLeaving(null);
    };
  }, [unsaved]);
}

/**
 * Visible while the form has unsaved changes.
 * @param {{ form: ReturnType<typeof useForm<any>>, busy?: boolean, verb?: string, onSave: () => void }} props
 */
export function SaveBar({ form, busy, verb = t('Save'), onSave }) {
  const count = form.changed.length;
  useKeys({ 'mod+s': () => count && onSave() });
  useGuard(count > 0);
  // Fields show their own errors. The bar shows those that belong to no field on the page.
  const [marked, setMarked] = useState(0);
  useLayoutEffect(() => setMarked(document.querySelectorAll('main [aria-invalid="true"]').length), [form.problem]);
  return (
    count > 0 && html`
      <div class="save-bar" role="region" aria-label=${t('Unsaved changes')}>
        ${form.problem ? html`
          <span class="line bad" role="alert">
            <${Icon} name="circle-alert" size="s" />
            <span>
              ${marked
                ? t('Check the marked field|Check the {n} marked fields', { n: marked })
                : (form.problem.words ?? t('Can’t reach the server'))}
            </span>
          </span>
        ` : html`
          <span>${t('{n} unsaved change|{n} unsaved changes', { n: count })}</span>
        `}
        <button type="button" class="btn" data-kind="quiet" onClick=${form.reset}>
          ${t('Discard')}
        </button>
        <button type="button" class="btn" data-kind="main" aria-busy=${busy} onClick=${onSave}>
          ${verb}
        </button>
      </div>
    `
  );
}

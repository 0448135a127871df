// Editing a resource that others may change at the same time. Only the changed fields are sent, with the
// version that was loaded. If somebody else was faster, both versions are shown field by field.

import { Problem, refresh, send } from '../lib/api.js';
import { home, money, time } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { beforeLeaving, go } from '../../browser/lib/router.js';
import { html, useEffect, useRef, useState } from '../../browser/lib/ui.js';
import { Icon } from '../../browser/components/basic.js';
import { Dialog } from '../../browser/components/dialog.js';
import { bind, SaveBar, useForm } from './form.js';
import { DialogButtons } from './overlay.js';
import { toast } from '../../browser/components/toast.js';

/**
 * @typedef {{ name: string, label: string, show?: (value: any) => any }} EditField
 *   `show` turns the value of a field into text for people.
 */

/**
 * @param {any} loaded the resource with its `version`, as far as it has been read
 * @param {{ path: string, fields?: EditField[], send?: (changes: any, version: number) => Promise<unknown>,
 *   verb?: string, fieldAt?: (pointer: string) => string }} options
 *   `fields` may omit those that are shown with `field`. `send` replaces the PATCH request. It may return the path of the page to show next.
 *   `verb` labels the button. `fieldAt` names the field of an error, if the request has another shape than the form.
 */
export function useEditor(loaded, { path, fields = [], send: write, verb, fieldAt }) {
  const [labels] = useState(new Map());
  // The values that the edits are based on stay the same until they are saved or discarded.
  const [base, setBase] = useState(/** @type {any} */ (null));
  const form = useForm(base ?? loaded);
  const [busy, setBusy] = useState(false);
  const [conflict, setConflict] = useState(/** @type {any} */ (null));

  /** @param {object} some */
  const set = some => {
    if (!base) setBase(loaded);
    form.set(some);
  };
  /** Takes the saved part of the edits as their base, if the rest has failed. @param {object} some */
  const settle = some => setBase((/** @type {any} */ old) => old && { ...old, ...some });
  const reset = () => {
    setBase(null);
    setConflict(null);
    form.reset();
  };
  /** @param {any} [over] the version to replace, if not the loaded one */
  const save = async over => {
    const from = over?.version ? over : (base ?? loaded);
    const changes = tidy(Object.fromEntries(form.changed.map(name => [name, /** @type {any} */ (form.values)[name]])));
    setBusy(true);
    form.setProblem(null);
    try {
      const result = await (write ? write(changes, from.version) : send('PATCH', path, changes, { version: from.version }));
      reset();
      refresh();
      if (typeof result === 'string') {
        beforeLeaving(null);
        go(result);
      }
      toast(t('Saved'));
    } catch (fault) {
      if (fault instanceof Problem && fault.status === 412) {
        refresh();
        setConflict({});
      } else {
        if (fault instanceof Problem && fieldAt)
          for (const one of fault.body.errors ?? []) one.pointer = `/${fieldAt(one.pointer ?? '')}`;
        form.setProblem(/** @type {any} */ (fault));
        showFault();
      }
    } finally {
      setBusy(false);
    }
  };

  const theirs = conflict && loaded?.version !== base?.version ? loaded : null;
  const same = (/** @type {string} */ name) =>
    [base, form.values].some(one => JSON.stringify(theirs?.[name]) === JSON.stringify(one?.[name]));
  const isClash = !!theirs && !form.changed.every(same);
  useEffect(() => {
    // The other person changed other fields, so both changes can be kept.
    if (theirs && !isClash) save(theirs);
  }, [theirs?.version]);
  const view = html`
    <${SaveBar} form=${{ ...form, reset }} busy=${busy} verb=${verb} onSave=${() => save(!isClash && theirs)} />
    ${isClash && html`
      <${Conflict}
        fields=${form.changed.map(
          name =>
            fields.find(one => one.name === name) ?? {
              name,
              label: labels.get(name) ?? name,
              show: (/** @type {any} */ value) => describe(name, value, loaded.currency),
            },
        )}
        mine=${form.values}
        theirs=${theirs}
        busy=${busy}
        onClose=${() => setConflict(null)}
        onTheirs=${reset}
        onMine=${() => save(theirs)}
      />
    `}
  `;
  /** The error message for one field. @param {string} pointer JSON pointer, such as /title */
  const fault = pointer => (form.problem instanceof Problem ? form.problem.at(pointer) : undefined);
  const bound = bind(form.values, set, form.problem);
  // An upload may end after its field has left the page, and must not undo the edits since then.
  const latest = useRef(bound);
  latest.current = bound;
  /** @type {import('./form.js').Binder} */
  const field = (at, label) => {
    if (label) labels.set(at, label);
    return { ...bound(at, label), onInput: next => latest.current(at, label).onInput(next) };
  };
  return {
    values: form.values,
    field,
    set,
    settle,
    reset,
    save,
    busy,
    changed: form.changed,
    fault,
    problem: form.problem,
    view,
  };
}

/** Returns a value as text. Names in the API end in their unit. @param {string} name @param {any} value @returns {string} */
function describe(name, value, currency = home.value) {
  if (value === null || value === '') return '';
  if (typeof value === 'boolean') return value ? t('yes') : t('no');
  if (typeof value === 'object')
    return Object.entries(value)
      .map(([key, part]) => describe(key, part, currency))
      .filter(Boolean)
      .join(Array.isArray(value) ? '\n' : ' · ');
  if (name.endsWith('_minor')) return money({ amount: value, currency });
  if (name.endsWith('_bps')) return `${value / 100}%`;
  if (name.endsWith('_ppm')) return `${value / 10_000}%`;
  return name.endsWith('_at') ? time(value) : String(value);
}

/** @param {{ fields: EditField[], mine: any, theirs: any, busy: boolean, onClose: () => void, onTheirs: () => void, onMine: () => void }} props */
const Conflict = ({ fields, mine, theirs, busy, onClose, onTheirs, onMine }) => html`
  <${Dialog}
    size="l"
    title=${t('Somebody else changed this in the meantime')}
    note=${t('Nothing is lost yet. Choose which version to keep; fields that you didn’t change stay as they are now.')}
    onClose=${onClose}
    footer=${html`<${DialogButtons} cancel=${t('Keep theirs')} verb=${t('Save mine')} busy=${busy} onClose=${onTheirs} onRun=${onMine} />`}>
    <table class="table versus" data-plain>
      <thead>
        <tr>
          <th></th>
          <th>${t('Yours')}</th>
          <th>${t('Theirs')}</th>
        </tr>
      </thead>
      <tbody>
        ${fields.map(({ name, label, show = String }) => {
          const [own, other] = [mine[name], theirs[name]].map(value => show(value ?? ''));
          return html`
            <tr key=${name}>
              <th scope="row">${label}</th>
              <td>${own}</td>
              <td>
                ${own === other ? html`
                  <span class="faint">
                    <${Icon} name="check" size="s" />
                    ${t('the same')}
                  </span>
                ` : (
                  other
                )}
              </td>
            </tr>
          `;
        })}
      </tbody>
    </table>
  <//>
`;

/**
 * Removes blanks at the ends of all texts. They are typed by accident, and the API rejects them in names.
 * @template T @param {T} value @returns {T}
 */
export function tidy(value) {
  if (typeof value === 'string') return /** @type {any} */ (value.trim());
  if (Array.isArray(value)) return /** @type {any} */ (value.map(tidy));
  if (!value || typeof value !== 'object') return value;
  return /** @type {any} */ (Object.fromEntries(Object.entries(value).map(([name, part]) => [name, tidy(part)])));
}

/** Moves the focus to the first field that was rejected, and unfolds it. */
const showFault = () =>
  requestAnimationFrame(() => {
    const field = /** @type {HTMLElement | null} */ (document.querySelector('[aria-invalid="true"]'));
    field?.closest('details')?.setAttribute('open', '');
    field?.focus();
  });

/** Runs the write of a dialog, which stays open if it fails. @param {() => void} onClose */
export function useWrite(onClose = () => {}) {
  const [busy, setBusy] = useState(false);
  const [problem, setProblem] = useState(/** @type {any} */ (null));
  /** @param {() => Promise<unknown>} write @param {string | ((result: any) => string)} [done] */
  const run = async (write, done) => {
    setBusy(true);
    setProblem(null);
    try {
      const result = await write();
      if (done) toast(typeof done === 'string' ? done : done(result));
      onClose();
    } catch (fault) {
      setProblem(fault);
      showFault();
    } finally {
      setBusy(false);
      refresh();
    }
  };
  return { busy, problem, run };
}

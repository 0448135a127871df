// Forms. Fields state their rules as HTML attributes; errors appear below them, in the page's language.

import { t } from '../../browser/lib/i18n.js';
import { html, useLayoutEffect, useRef, useState } from '../../browser/lib/ui.js';
import { Failure, useAction } from './page.js';

/** Stands for the error of a value that the API has rejected, until the field gives its advice. */
const REJECTED = 'REJECTED';

/** @param {string} name */
function adviceFor(name) {
  if (name === 'email') return t('Enter an e-mail address such as name@example.com');
  if (name === 'phone') return t('Enter the whole number with its area code. Begin a foreign number with +');
  return t('This is not correct');
}

/** @param {HTMLInputElement} input */
function faultOf({ required, value, validity, minLength, dataset }) {
  if (required && !value.trim()) return t('Please fill this in');
  if (validity.typeMismatch) return adviceFor('email');
  if (value.length < minLength) return t('Use at least {n} characters', { n: minLength });
  return dataset.question;
}

/** @param {Record<string, string>} initial */
export function useForm(initial) {
  const [values, setValues] = useState(initial);
  const [faults, setFaults] = useState(/** @type {Record<string, string | undefined>} */ ({}));
  const [rejections, setRejections] = useState(0);
  const ref = useRef(/** @type {any} */ (null));
  const marked = useRef(/** @type {unknown} */ (null));
  const { isBusy, problem, on, dismiss } = useAction();
  useLayoutEffect(() => {
    const wrong = ref.current?.querySelector('[aria-invalid="true"]');
    wrong?.focus();
    // The error is below the field, which may be the last thing on the screen.
    wrong?.scrollIntoView({ block: 'center' });
  }, [rejections]);

  /** @param {(string | undefined)[][]} found names of fields with their errors */
  const mark = found => {
    setFaults(Object.fromEntries(found));
    setRejections(n => n + 1);
  };
  /** @param {Record<string, string>} some */
  const set = some => {
    setValues(all => ({ ...all, ...some }));
    setFaults(all => Object.fromEntries(Object.entries(all).filter(([name]) => !(name in some))));
  };
  /** Returns the props of a field. @param {string} name as in the API @param {string} [advice] shown if the API rejects the value */
  const field = (name, advice = adviceFor(name)) => ({
    name,
    value: values[name] ?? '',
    fault: faults[name] === REJECTED ? advice : faults[name],
    onInput: (/** @type {string} */ value) => set({ [name]: value }),
  });
  /** Returns the props of the form. @param {() => Promise<unknown>} task runs if all fields are valid */
  const submits = task => ({
    ref,
    noValidate: true,
    onSubmit: on(async () => {
      const found = [...ref.current.querySelectorAll('input, select, textarea')].map(input => [input.name, faultOf(input)]);
      if (found.some(([, fault]) => fault)) return mark(found);
      await task().catch((/** @type {import('./api.js').Problem} */ rejection) => {
        mark(
          rejection.errors?.map(({ pointer, code }) => {
            const name = (pointer.startsWith('/billing/') ? 'billing_' : '') + pointer.split('/').at(-1);
            // The API counts a malformed postcode as missing.
            const isMalformed = name === 'postal_code' && !!values[name];
            return [name, code === 'REQUIRED' && !isMalformed ? t('Please fill this in') : REJECTED];
          }) ?? [],
        );
        marked.current = rejection;
        throw rejection;
      });
    }),
  });
  const isCorrected = problem === marked.current && !!problem?.errors?.length && !Object.values(faults).some(Boolean);
  return { values, set, field, submits, on, dismiss, isBusy, problem: isCorrected ? null : problem };
}

/** @param {{ form: ReturnType<typeof useForm>, onSave: () => Promise<unknown>, onCancel: () => void, children: any }} props */
export const EditForm = ({ form, onSave, onCancel, children }) => html`
  <form class="stack" ...${form.submits(onSave)}>
    ${children}
    <${Failure} of=${form.problem} />
    <div class="btn-row">
      <button class="btn" data-kind="main" aria-busy=${form.isBusy}>
        ${t('Save')}
      </button>
      <button type="button" class="btn" onClick=${onCancel}>
        ${t('Cancel')}
      </button>
    </div>
  </form>
`;

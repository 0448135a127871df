// The open steps of the checklist in one form. A part that fails does not hold back the others.

import { t } from '../../browser/lib/i18n.js';
import { useOpening } from '../lib/opening.js';
import { beforeLeaving, go, href } from '../../browser/lib/router.js';
import { html, useEffect, useState } from '../../browser/lib/ui.js';
import { tidy, useWrite } from '../components/edit.js';
import { bind, useGuard } from '../components/form.js';
import { Card, Page, UnloadedCard } from '../components/page.js';
import { Banner, Reason } from '../components/state.js';
import { toast } from '../../browser/components/toast.js';
import { failureText } from './notifications/words.js';
import { openIfReady, readParts } from './start/parts.js';

/** @typedef {import('./start/parts.js').Part & { edits?: object, problem?: any }} Draft */

const valuesOf = (/** @type {Draft} */ part) => ({ ...part.initial, ...part.edits });
/** A field that was emptied again counts as untouched. @param {object} values */
const contentOf = values => JSON.stringify(values, (_, value) => value || undefined);
const isEdited = (/** @type {Draft} */ part) => contentOf(valuesOf(part)) !== contentOf(part.initial);

export default function Start() {
  const [parts, setParts] = useState(/** @type {Draft[] | undefined} */ (undefined));
  const [error, setError] = useState(null);
  const { busy, problem, run } = useWrite();
  const isClosed = (useOpening()?.mode ?? 'OPEN') !== 'OPEN';
  useEffect(() => void readParts().then(all => (all.length ? setParts(all) : location.replace('#/?checklist=1')), setError), []);
  useGuard(!!parts?.some(isEdited));

  /** @param {boolean} opens */
  const save = async opens => {
    /** @type {Draft[]} */
    const left = [];
    for (const part of parts ?? []) {
      if (part.isProposed || isEdited(part))
        await part.save(tidy(valuesOf(part))).catch(fault => left.push({ ...part, problem: fault }));
      else left.push({ ...part, problem: null });
    }
    setParts(left);
    if (left.some(part => part.problem)) throw { words: t('Check the marked parts. The others are saved.') };

    if (!opens) toast(t('Saved'));
    else if (await openIfReady()) toast(t('Your shop is open'));
    else toast(t('Saved. The shop stays closed, because required steps are open.'), { isWarning: true });
    beforeLeaving(null);
    go('/');
  };

  /** @param {Draft} part */
  const card = part => {
    const { title, note, path, problem: fault } = part;
    const values = valuesOf(part);
    /** @param {object} some */
    const set = some =>
      setParts(all => all?.map(one => (one.title === title ? { ...one, edits: { ...one.edits, ...some }, problem: null } : one)));
    const refusal = fault?.code?.startsWith('PROVIDER_') && fault.body.detail;
    return html`
      <${Card}
        key=${title}
        ...${{ title, note }}
        end=${
          html`<a class="small" href=${href(path)}>
            ${t('More options')}
          </a>`
        }>
        <div class="stack">
          ${part.form(bind(values, set, fault), values, set)}
          ${refusal ? html`
            <${Banner} tone="bad" text=${failureText(fault.body.details?.reason)} detail=${refusal} />
          ` : html`
            <${Reason} of=${fault} />
          `}
        </div>
      <//>
    `;
  };

  /** @param {string} label @param {boolean} opens */
  const button = (label, opens) => html`
    <button
      type="button"
      class="btn"
      data-kind=${opens === isClosed ? 'main' : undefined}
      aria-busy=${busy}
      onClick=${() => run(() => save(opens))}>
      ${label}
    </button>
  `;

  return html`
    <${Page}
      width="narrow"
      editNeeds="settings:write"
      back=${['/', t('Today')]}
      title=${t('Finish the setup')}
      note=${t('Parts that you leave empty stay on the checklist.')}>
      ${parts ? html`
        <fieldset class="bare stack start" disabled=${busy}>
          ${parts.map(card)}
          <${Reason} of=${problem} />
          <div class="btn-row">
            ${isClosed && button(t('Save and open the shop'), true)}
            ${button(t('Save'), false)}
          </div>
        </fieldset>
      ` : html`
        <${UnloadedCard} error=${error} rows=${9} />
      `}
    <//>
  `;
}

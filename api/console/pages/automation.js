// One automation: its trigger, its steps, its trial and its runs.

import { calculate, useList } from '../lib/api.js';
import { t } from '../../browser/lib/i18n.js';
import { route } from '../../browser/lib/router.js';
import { html, useEffect } from '../../browser/lib/ui.js';
import { tidy } from '../components/edit.js';
import { Select, Text } from '../../browser/components/fields.js';
import { Card } from '../components/page.js';
import { RulePage } from '../components/rule.js';
import { RecoveredSales, ReminderCard } from './automations/carts.js';
import { Obstacle, RunsCard } from './automations/runs.js';
import { StepsCard } from './automations/steps.js';
import { templates } from './automations/templates.js';
import { CART_TRIGGER, triggers } from './automations/words.js';
import { rowFault } from './conditions/clauses.js';
import { ConditionEditor, useClauses } from './conditions/editor.js';
import { PagedTrial } from './conditions/trial.js';

const BLANK = { name: '', trigger: 'order.ready', condition: null, steps: [] };

/** @param {{ id: string }} props */
export default function Automation({ id }) {
  return html`
    <${RulePage}
      path="/automations"
      id=${id}
      list=${t('Automations')}
      untitled=${t('New automation')}
      unsaved=${t('Once you save it, it acts on new events, with your permissions.')}
      needs="orders:write"
      blank=${BLANK}
      form=${Form}
    />
  `;
}

/** @param {import('../components/rule.js').RuleForm} form */
function Form({ rule, values, field, set, locked }) {
  /** @type {import('../../browser/types').ListedAutomation[]} */
  const all = useList(!!rule.id && '/automations').data?.data ?? [];
  useEffect(() => {
    const template = templates()[route.value.query.template];
    if (template && !rule.id) set(template.automation);
  }, []);

  const { trigger, condition, steps } = values;
  const isAboutCarts = trigger === CART_TRIGGER;
  /** @param {string} next */
  const choose = next => set({ trigger: next, steps: next === CART_TRIGGER ? templates().cart.automation.steps : steps });

  const conditions = [values, ...steps].flatMap(one => one.condition ?? []);
  const { clauses } = useClauses('AUTOMATION', conditions.length > 0);
  const mistake = conditions.map(one => rowFault(one, clauses)).find(Boolean);

  const tried = tidy({ name: t('New automation'), trigger, condition, steps });
  /** @type {import('./conditions/trial.js').TrialPage} */
  const readPage = (cursor, signal) => calculate('/automations/try', tried, signal, { days: 365, cursor: cursor ?? '' });

  return html`
    <${Obstacle} of=${all.find(one => one.id === rule.id)} />
    <div class="beside">
      <fieldset class="stack bare" disabled=${locked}>
        <${Card} title=${t('Details')}>
          <div class="stack">
            <${Text} ...${field('name', t('Name'))} />
            <${Select}
              ...${field('trigger', t('Starts when'))}
              options=${Object.entries(triggers())}
              onInput=${choose}
              help=${
                isAboutCarts
                  ? t('A cart gets one reminder, and an address at most one a week.')
                  : t('It runs at most once for each order.')
              }
            />
            <${ConditionEditor} place="AUTOMATION" ...${field('condition', t('Only if'))} />
          </div>
        <//>
        ${isAboutCarts ? html`<${ReminderCard} field=${field} />` : html`<${StepsCard} field=${field} />`}
      </fieldset>
      <aside class="stack">
        ${isAboutCarts && html`<${RecoveredSales} />`}
        ${!isAboutCarts && steps.length > 0 && html`
          <${Card} title=${t('What it would have done')}>
            <div class="stack">
              <p class="small dim">${t('Finds the orders on which it would have acted. Nothing is changed.')}</p>
              <${PagedTrial} key=${JSON.stringify(tried)} readPage=${readPage} mistake=${mistake} />
            </div>
          <//>
        `}
        ${rule.id && html`<${RunsCard} title=${t('Latest runs')} query=${{ automation_id: rule.id }} />`}
      </aside>
    </div>
  `;
}

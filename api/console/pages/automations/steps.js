// The editor of an automation's steps.

import { useList } from '../../lib/api.js';
import { comma, t } from '../../../browser/lib/i18n.js';
import { may } from '../../lib/session.js';
import { html } from '../../../browser/lib/ui.js';
import { Icon, Tool } from '../../../browser/components/basic.js';
import { Period, Text } from '../../../browser/components/fields.js';
import { Optional } from '../../components/inputs.js';
import { Item, Menu } from '../../components/menu.js';
import { Card } from '../../components/page.js';
import { languageOptions, useShopLanguages } from '../../components/translations.js';
import { ConditionEditor } from '../conditions/editor.js';
import { actions } from './words.js';

/** @typedef {import('../../components/form.js').Binder} Binder */
/** @typedef {import('./words.js').Step} Step */

const STEPS_MAX = 12;
const VARIABLES = ['{{name}}', '{{order_no}}', '{{order_date}}', '{{order_total}}', '{{items}}', '{{shop_name}}', '{{fields.…}}'];

/** @param {{ field: Binder }} props */
export function StepsCard({ field }) {
  /** @type {{ value: Step[], onInput: (steps: object[]) => void, fault?: string }} */
  const { value: steps, onInput, fault } = field('steps', t('Steps'));
  const offered = Object.entries(actions()).filter(([, { needs }]) => !needs || may(needs));

  /** @param {Step} step @param {number} at */
  const row = (step, at) => {
    const { name, icon, help } = actions()[step.action];
    /** @type {Binder} */
    const own = (path, label) => field(`steps/${at}/${path}`, label);
    const misplaced = own('action', '').fault;
    const moveUp = () => onInput(steps.toSpliced(at - 1, 2, step, steps[at - 1]));
    return html`
      <li class="card-part stack" data-gap="s" key=${`${at} ${step.action}`}>
        <div class="line">
          <${Icon} name=${icon} size="s" />
          <b class="strong">
            ${at + 1}. ${name}
          </b>
          <span class="push line">
            ${at > 0 && html`<${Tool} kind="quiet" icon="arrow-up" label=${t('Move step {n} up', { n: at + 1 })} onClick=${moveUp} />`}
            <${Tool}
              kind="quiet"
              icon="trash-2"
              label=${t('Remove step {n}', { n: at + 1 })}
              onClick=${() => onInput(steps.toSpliced(at, 1))}
            />
          </span>
        </div>
        ${misplaced ? html`
          <p class="small bad" role="alert">
            ${misplaced}
          </p>
        ` : (
          help && html`<p class="small dim">${help}</p>`
        )}
        <${StepFields} action=${step.action} field=${own} />
      </li>
    `;
  };

  return html`
    <${Card}
      flush
      title=${t('Steps')}
      foot=${
        steps.length < STEPS_MAX && html`
          <${Menu}
            size="s"
            label=${
              html`
                <${Icon} name="plus" size="s" />
                ${t('Add a step')}
              `
            }>
            ${offered.map(([action, { name, icon, blank }]) => html`
              <${Item} icon=${icon} onClick=${() => onInput([...steps, { action, ...blank }])}>
                ${name}
              <//>
            `)}
          <//>
        `
      }>
      ${steps.length ? html`
        <ol>${steps.map(row)}</ol>
      ` : html`
        <p class=${fault ? 'card-part bad' : 'card-part dim'}>${t('Add at least one step.')}</p>
      `}
    <//>
  `;
}

/** @param {{ action: Step['action'], field: Binder }} props */
function StepFields({ action, field }) {
  switch (action) {
    case 'WAIT':
    case 'WAIT_FOR_STUCK_PARCEL':
      return html`
        <div class="grid-2">
          <${Period} ...${field('duration', t('Duration'))} />
        </div>
      `;
    case 'CHECK':
      return html`<${ConditionEditor} place="AUTOMATION" ...${field('condition', t('Continue only if'))} />`;
    case 'TAG':
    case 'UNTAG':
      return html`
        <div class="grid-2">
          <${Text} ...${field('tag', t('Tag'))} />
        </div>
      `;
    case 'MESSAGE_STAFF':
    case 'MESSAGE_BUYER':
      return html`
        <${Text} ...${field('title', t('Subject'))} />
        <${Text}
          lines=${3}
          ...${field('text', t('Text'))}
          help=${t('A link to the order is added. You can write {variables}.', { variables: VARIABLES.join(comma()) })}
        />
        ${action === 'MESSAGE_BUYER' && html`<${Translations} field=${field} />`}
      `;
    case 'GIVE_COUPON':
      return html`<${Existing} path=${may('promotions:read') && '/coupons/batches'} ...${field('batch_id', t('Coupon'))} />`;
    case 'CALL_WEBHOOK':
      return html`<${Existing} path=${may('webhooks:read') && '/webhooks'} ...${field('webhook_id', t('Webhook'))} />`;
    default:
      return null;
  }
}

/** @param {{ field: Binder }} props */
export function Translations({ field }) {
  const { further } = useShopLanguages();
  const all = field('translations', '');

  /** A language without any text has no translation. @param {string} tag @param {'title' | 'text'} name @param {string} label */
  const part = (tag, name, label) => ({
    ...field(`translations/${tag}/${name}`, label),
    onInput: (/** @type {string} */ typed) => {
      const { [tag]: before, ...others } = all.value ?? {};
      const own = { ...before, [name]: typed };
      all.onInput(own.title || own.text ? { ...others, [tag]: own } : others);
    },
  });
  const inputs = languageOptions(further).map(([tag, language]) => html`
    <${Text} lang=${tag} ...${part(tag, 'title', t('Subject ({language})', { language }))} />
    <${Text} lang=${tag} lines=${3} ...${part(tag, 'text', t('Text ({language})', { language }))} />
  `);
  return (
    further.length > 0 && html`
      <details class="more">
        <summary>${t('Translations')}</summary>
        <div class="stack" data-gap="s">
          ${inputs}
        </div>
      </details>
    `
  );
}

/** @param {import('../../components/form.js').Bound & { path: string | false }} props */
function Existing({ path, ...field }) {
  /** @type {{ id: string, code?: string, name?: string, url?: string }[] | undefined} */
  const all = useList(path).data?.data;
  const options = (all ?? []).map(one => [one.id, one.code ?? one.name ?? one.url]);
  const help = all?.length === 0 && path && html`
    <a href=${`#${path}`} target="_blank">
      ${t('Create one first')}
    </a>
  `;
  return html`<${Optional} ...${field} none=${t('Choose…')} options=${options} help=${help} />`;
}

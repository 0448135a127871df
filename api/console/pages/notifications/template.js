// The editor of the text of one scene, medium and language, beside its preview.

import { send, useResource } from '../../lib/api.js';
import { shopLanguages, t } from '../../../browser/lib/i18n.js';
import { go } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html, useRef } from '../../../browser/lib/ui.js';
import { ActionButtons } from '../../components/actions.js';
import { Badge } from '../../../browser/components/basic.js';
import { useQuote } from '../../components/bill.js';
import { FormDialog } from '../../components/dialog-form.js';
import { useEditor } from '../../components/edit.js';
import { Select, Text } from '../../../browser/components/fields.js';
import { Group } from '../../components/inputs.js';
import { Card, Page, UnloadedCard, UnloadedPage } from '../../components/page.js';
import { Empty } from '../../components/state.js';
import { MessageContent } from './content.js';
import { useChannels } from './frame.js';
import { Parameters, parametersOf } from './parameters.js';
import { TestDialog } from './test-dialog.js';
import { allScenes, isMiniProgram, mediumNames } from './words.js';

/** @typedef {import('../../../browser/types').SceneText} SceneText */

const TEMPLATES = '/notification-templates';

/** @returns {[string, string]} */
const back = () => ['/notifications/templates', t('Message templates')];

/** @returns {Record<string, string>} */
const variableNames = () => ({
  shop_name: t('Name of the shop'),
  name: t('Name'),
  email: t('E-mail'),
  order_no: t('Order number'),
  order_date: t('Date'),
  order_total: t('Total'),
  items: t('Items'),
  amount: t('Amount'),
  balance: t('Balance'),
  payout: t('The agent gets'),
  deadline: t('Deadline'),
  bank_details: t('Bank details'),
  reference: t('Transfer reference'),
  carrier: t('Carrier'),
  tracking_no: t('Tracking number'),
  note: t('Note'),
  case_no: t('After-sales case'),
  status: t('Status'),
  outcome: t('What the status means'),
  product: t('Product'),
  sku: t('SKU'),
  available: t('Available'),
  title: t('Title'),
  link: t('Link'),
});

/** @param {{ scene: string, medium: string, language: string }} props */
export default function TemplatePage({ scene, medium, language }) {
  const { data, error } = useResource(TEMPLATES, { scene, language });
  const text = data?.data.find((/** @type {SceneText} */ one) => one.medium === medium);
  return text ? html`
    <${Editor} text=${text} media=${data.data.map((/** @type {SceneText} */ one) => one.medium)} />
  ` : html`
    <${UnloadedPage} back=${back()} error=${error ?? (data && { code: 'NOT_FOUND', status: 404 })} />
  `;
}

/** @param {{ text: SceneText, media: string[] }} props */
function Editor({ text, media }) {
  const { scene, medium, language, template } = text;
  const { subject = '', body = '' } = template ?? text.default ?? {};
  const parameters = Object.entries(template?.parameters ?? {}).map(([name, text]) => ({ name, text }));
  const loaded = {
    subject,
    body,
    parameters,
    provider_template_id: template?.provider_template_id ?? '',
    version: template?.version,
  };
  const path = `${TEMPLATES}/${template?.id}`;
  /** @param {any} values */
  const draftOf = ({ subject, body, parameters, provider_template_id: id }) => ({
    ...{ scene, medium, language, subject, body },
    provider_template_id: id.trim() || null,
    parameters: parametersOf(parameters),
  });
  const editor = useEditor(loaded, {
    path,
    send: (changes, version) => {
      const whole = draftOf({ ...loaded, ...changes });
      return version && template ? send('PUT', path, whole, { version }) : send('POST', TEMPLATES, whole);
    },
  });
  const draft = draftOf(editor.values);
  const isBlank = !template && !text.default && !editor.changed.length;
  const preview = useQuote(`${TEMPLATES}/preview`, !isBlank && draft);
  // While the draft has an error, the latest good preview stays.
  const shown = useRef(/** @type {any} */ (null));
  shown.current = preview.quote ?? shown.current;

  const usable = useChannels().channels?.filter(one => one.medium === medium && !one.paused) ?? [];
  const channel = usable.find(one => one.status === 'ACTIVE') ?? usable[0];
  /** @param {{ recipient?: string }} values */
  const test = ({ recipient }) =>
    send('POST', `${TEMPLATES}/test-send`, { channel_id: channel.id, recipient, template: draft }, { retries: 0 });
  const restore = () => send('DELETE', path, undefined, { version: template?.version }).then(editor.reset);
  /** @type {import('../../components/actions.js').Action[]} */
  const actions = [
    {
      path: 'test',
      when: channel && preview.quote,
      plain: true,
      icon: 'bell',
      label: t('Send a test'),
      dialog: onClose => html`<${TestDialog} write=${test} ...${{ channel, onClose }} />`,
    },
    {
      path: 'default',
      when: template,
      plain: true,
      icon: 'rotate-ccw',
      label: t('Back to the default'),
      dialog: onClose => html`
        <${FormDialog}
          danger
          title=${t('Back to the default')}
          verb=${t('Delete my text')}
          write=${restore}
          onClose=${onClose}
          note=${t('Your text for this language and medium is deleted.')}
        />
      `,
    },
  ];
  const [name, when] = allScenes()[scene];
  const open = (/** @type {string} */ rest) => go(`/notifications/templates/${scene}/${rest}`);
  return html`
    <${Page}
      back=${back()}
      title=${name}
      note=${when}
      badge=${
        (template ?? text.default) && html`
          <${Badge} tone=${template ? 'info' : ''}>${template ? t('Your own text') : t('Default text')}<//>
        `
      }
      call=${{ path: TEMPLATES, query: { scene, language } }}
      object=${template?.id}
      actions=${html`<${ActionButtons} of=${actions} path=${path} needs="notifications:write" />`}>
      <div class="with-preview">
        <${Card}>
          <div class="stack">
            <div class="grid-2">
              <${Select}
                label=${t('Sent by')}
                value=${medium}
                options=${media.map(one => [one, mediumNames()[one]])}
                onInput=${(/** @type {string} */ next) => open(`${next}/${language}`)}
              />
              <${Select}
                label=${t('Language')}
                value=${language}
                options=${Object.entries(shopLanguages)}
                onInput=${(/** @type {string} */ next) => open(`${medium}/${next}`)}
              />
            </div>
            <${Fields} text=${text} field=${editor.field} problem=${preview.error} />
          </div>
        <//>
        ${shown.current && !isBlank ? html`
          <${MessageContent}
            title=${t('Preview')}
            of=${shown.current}
            note=${preview.error ? t('The preview doesn’t show your latest changes.') : t('With sample values.')}
          />
        ` : isMiniProgram(medium) ? html`
          <${Card}>
            <${Empty} icon="smartphone" title=${t('No preview yet')}>
              ${t(
                'Enter the ID and the fields of a template that the platform has approved. It also serves the languages that have none.',
              )}
            <//>
          <//>
        ` : html`
          <${UnloadedCard} error=${preview.error} rows=${9} />
        `}
      </div>
      ${editor.view}
    <//>
  `;
}

/** @param {{ text: SceneText, field: import('../../components/form.js').Binder, problem?: any }} props `problem` is that of the preview. */
function Fields({ text: { medium, language, variables }, field, problem }) {
  const box = useRef(/** @type {any} */ (null));
  const focused = useRef(/** @type {any} */ (null));
  /** @type {import('../../components/form.js').Binder} */
  const checked = (at, label) => ({ ...field(at, label), fault: problem?.at?.(`/${at}`) });
  /** Puts a variable at the cursor of the text that was edited last. @param {string} name */
  const insert = name => {
    const input = focused.current?.isConnected
      ? focused.current
      : box.current.querySelector('textarea, .form-row [data-template]');
    if (!input) return;
    input.setRangeText(`{{${name}}}`, input.selectionStart, input.selectionEnd, 'end');
    input.dispatchEvent(new Event('input'));
    input.focus();
  };
  const hasProvider = medium === 'SMS' || isMiniProgram(medium);
  return html`
    <fieldset
      class="stack bare"
      ref=${box}
      disabled=${!may('notifications:write')}
      onFocusIn=${(/** @type {any} */ { target }) => target.matches('[data-template]') && (focused.current = target)}>
      ${!hasProvider && html`<${Text} data-template lang=${language} ...${checked('subject', t('Subject line'))} />`}
      ${!isMiniProgram(medium) && html`
        <${Text}
          data-template
          lang=${language}
          lines=${medium === 'EMAIL' ? 12 : 5}
          ...${checked('body', t('Text of the message'))}
          help=${
            medium === 'EMAIL' &&
            t('An empty line ends a paragraph, and # begins a heading. The shop adds the button and the details.')
          }
        />
      `}
      ${hasProvider && html`
        <${Text}
          ...${checked('provider_template_id', t('Template ID at the provider'))}
          help=${
            medium === 'SMS' && t('Only for Aliyun, which sends its approved template with these fields in place of the text.')
          }
        />
        <${Parameters} ...${{ field, medium, problem }} />
      `}
      <${Group} label=${t('Insert a variable')} help=${t('A line whose variables are all empty is left out.')}>
        <div class="line" data-wrap>
          ${variables.map(({ name, sample }) => html`
            <button type="button" class="chip" key=${name} title=${`{{${name}}}: ${sample}`} onClick=${() => insert(name)}>
              ${variableNames()[name] ?? name}
            </button>
          `)}
        </div>
      <//>
    </fieldset>
  `;
}

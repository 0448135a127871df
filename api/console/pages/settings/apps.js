// The servers that the shop calls, and the payment methods that it defines.

import { send, useList } from '../../lib/api.js';
import { comma, t } from '../../../browser/lib/i18n.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Button } from '../../components/actions.js';
import { Badge, Tool } from '../../../browser/components/basic.js';
import { labelOf } from '../../components/choices.js';
import { FormDialog } from '../../components/dialog-form.js';
import { useWrite } from '../../components/edit.js';
import { Check, Text } from '../../../browser/components/fields.js';
import { Choices } from '../../components/inputs.js';
import { Card, UnloadedCard } from '../../components/page.js';
import { Secret } from '../../components/secret.js';
import { Banner, Empty, Reason } from '../../components/state.js';
import { SettingsPage } from './frame.js';
import { OwnMethods } from './own-methods.js';

/** @typedef {import('../../../browser/types').App} App */

const PATH = '/apps';

/** @returns {import('../../components/choices.js').Options} */
const capabilities = () => [
  ['PAYMENTS', t('Payments')],
  ['STATEMENTS', t('Daily statements and fees')],
  ['SHIPPING_RATES', t('Shipping rates')],
  ['TAX', t('Tax')],
  ['LABELS', t('Labels and tracking')],
];

export default function Apps() {
  const { data, error } = useList(PATH);
  const [edited, edit] = useState(/** @type {Partial<App> | null} */ (null));
  const [secret, showSecret] = useState('');
  const add = may('providers:write') && html`
    <${Button} icon="plus" size="s" onClick=${() => edit({})}>
      ${t('New app')}
    <//>
  `;

  return html`
    <${SettingsPage} path=${PATH}>
      ${data ? html`
        <div class="stack">
          <${Card} title=${t('Apps')} end=${add} flush>
            ${!data.data.length && html`
              <${Empty} icon="key-round" title=${t('No apps yet')}>
                ${t('An app is a small server that connects the shop to a payment provider, a carrier or a tax service.')}
              <//>
            `}
            ${data.data.map((/** @type {App} */ one) => html`
              <${Row} key=${one.id} of=${one} onEdit=${() => edit(one)} onSecret=${showSecret} />
            `)}
          <//>
          <${OwnMethods} apps=${data.data} />
        </div>
      ` : html`
        <${UnloadedCard} error=${error} />
      `}
      ${edited && html`<${Editor} of=${edited} onSecret=${showSecret} onClose=${() => edit(null)} />`}
      ${secret && html`
        <${Secret}
          title=${t('The app’s secret')}
          note=${t('Enter it in the app. It is shown only now.')}
          text=${secret}
          onClose=${() => showSecret('')}
        />
      `}
    <//>
  `;
}

/** @param {{ of: App, onEdit: () => void, onSecret: (secret: string) => void }} props */
function Row({ of: app, onEdit, onSecret }) {
  const { name } = app;
  const { busy, problem, run } = useWrite();
  const [result, setResult] = useState(/** @type {import('../../../browser/types').AppCheck | null} */ (null));
  const [isRotating, setRotating] = useState(false);
  const check = async () => {
    setResult(null);
    setResult(await send('POST', `${PATH}/${app.id}/check`, undefined, { retries: 0 }));
  };
  const rotate = async () => onSecret((await send('POST', `${PATH}/${app.id}/rotate-secret`, {})).secret);

  return html`
    <div class="card-part stack" role="group" aria-label=${name}>
      <div class="line" data-wrap>
        <span class="two-lines">
          <b class="strong">${name}</b>
          <small class="faint">
            ${new URL(app.url).host} · ${app.capabilities.map(one => labelOf(capabilities(), one)).join(comma())}
          </small>
        </span>
        ${app.status === 'DISABLED' && html`<${Badge}>${t('Disabled')}<//>`}
        ${may('providers:write') && html`
          <span class="end line">
            <${Button} icon="play" size="s" busy=${busy} onClick=${() => run(check)}>
              ${t('Send samples')}
            <//>
            <${Tool} kind="quiet" icon="key-round" label=${t('New secret')} onClick=${() => setRotating(true)} />
            <${Tool} kind="quiet" icon="pencil" label=${t('Edit {name}', { name })} onClick=${onEdit} />
          </span>
        `}
      </div>
      <${Reason} of=${problem} />
      ${result?.passed && html`
        <${Banner} tone="good" text=${t('The app has answered all samples correctly. Refunds and labels were not tried.')} />
      `}
      ${result?.calls.map(({ type, fault }) => fault && html`<${Banner} key=${type} tone="bad" text=${`${type}: ${fault}`} />`)}
    </div>
    ${isRotating && html`
      <${FormDialog}
        title=${t('New secret')}
        note=${t('The old one works for 24 more hours. Enter the new one in the app by then.')}
        verb=${t('New secret')}
        write=${rotate}
        onClose=${() => setRotating(false)}
      />
    `}
  `;
}

/** @param {{ of: Partial<App>, onSecret: (secret: string) => void, onClose: () => void }} props */
function Editor({ of, onSecret, onClose }) {
  const { name = '', url = '', capabilities: chosen = [], carriers = [] } = of;
  const initial = { name, url, capabilities: chosen, carriers: carriers.join(', '), isActive: of.status !== 'DISABLED' };
  /** @param {typeof initial} values */
  const write = async ({ isActive, ...values }) => {
    const body = {
      ...values,
      carriers: values.carriers.split(/\s*[,，]\s*/).filter(Boolean),
      status: isActive ? 'ACTIVE' : 'DISABLED',
    };
    if (of.id) await send('PATCH', `${PATH}/${of.id}`, body, { version: of.version });
    else onSecret((await send('POST', PATH, body)).secret);
  };

  return html`
    <${FormDialog} title=${name || t('New app')} initial=${initial} required=${['name', 'url']} write=${write} onClose=${onClose}>
      ${(/** @type {import('../../components/form.js').Binder} */ field, /** @type {typeof initial} */ values) => html`
        <${Text} autofocus ...${field('name', t('Name'))} />
        <${Text}
          ...${field('url', t('URL'))}
          placeholder="https://"
          help=${t('The shop believes what this server answers, also that an order is paid.')}
        />
        <${Choices} ...${field('capabilities', t('Used for'))} options=${capabilities()} />
        ${values.capabilities.includes('LABELS') && html`
          <${Text}
            ...${field('carriers', t('Carriers'))}
            placeholder="usps, ups"
            help=${t('Shipping with one of these and no tracking number buys a label. Without any, the app gets no parcels.')}
          />
        `}
        <${Check}
          ...${field('isActive', t('Enabled'))}
          help=${t('A disabled app only completes and refunds its payments. It gives no rates, tax or labels.')}
        />
      `}
    <//>
  `;
}

// Every component in every state, with its code.

import { Problem } from '../lib/api.js';
import { t } from '../../browser/lib/i18n.js';
import { html, useState } from '../../browser/lib/ui.js';
import { Badge, Copy, Icon, Money, OrderNo, Thumb, Time } from '../../browser/components/basic.js';
import { Index } from '../components/log-entry.js';
import { Bars, Chart, Spark } from '../components/chart.js';
import { Amount, Check, Segments, Select, Stepper, Text } from '../../browser/components/fields.js';
import { Item, Menu } from '../components/menu.js';
import { ActionDialog, Confirm } from '../components/overlay.js';
import { Card, Figure, Meter, Page, Pairs, Steps } from '../components/page.js';
import { Empty, Fault, Loading } from '../components/state.js';
import { Timeline } from '../../browser/components/timeline.js';
import { toast } from '../../browser/components/toast.js';

const NUMBER = '01maebfvqr0000000100000417';
const cny = (/** @type {number} */ amount) => ({ amount, currency: 'CNY' });
const at = '2026-11-20T06:21:05Z';

/** @param {{ name: string, use: string, wide?: boolean, children?: any }} props */
const Show = ({ name, use, wide, children }) => html`
  <section class="card show" data-wide=${wide || undefined}>
    <h2>${name}</h2>
    <div class="sample">${children}</div>
    <code class="code">${use}</code>
  </section>
`;

export default function Components() {
  const [text, setText] = useState('');
  const [price, setPrice] = useState(cny(12_800));
  const [count, setCount] = useState(2);
  const [on, setOn] = useState(true);
  const [span, setSpan] = useState('day');
  const [open, setOpen] = useState('');
  const problem = (/** @type {string} */ code) =>
    new Problem(503, { code, message: 'The node did not respond in time.', trace_id: '4bf92f3577b34da6' });

  return html`
    <${Page} title=${t('Components')} note=${t('Components for building pages, each with its code.')}>
      <div class="shows">
        <${Show}
          name="Button"
          use=${'<button class="btn" data-kind="main">\nkind: main, danger, quiet · size: s, l · shape: square · aria-busy'}>
          <div class="btn-row">
            <button class="btn" data-kind="main">
              ${t('Save')}
            </button>
            <button class="btn">${t('Discard')}</button>
            <button class="btn" data-kind="quiet">
              ${t('Cancel')}
            </button>
            <button class="btn" data-kind="danger">
              ${t('Remove')}
            </button>
          </div>
          <div class="btn-row">
            <button class="btn" data-size="s">
              <${Icon} name="plus" size="s" />
              ${t('Add')}
            </button>
            <button class="btn" aria-busy="true">
              <${Icon} name="loader-circle" size="s" />
              ${t('Save')}
            </button>
            <button class="btn" disabled>
              ${t('Save')}
            </button>
            <button class="btn" data-shape="square" aria-label=${t('More actions')}>
              <${Icon} name="ellipsis" />
            </button>
          </div>
        <//>
        <${Show}
          name="Badge"
          use=${'<${Badge} of="PAID" />        any state of the API\n<${Badge} of="PAID" bare />   in dense lists'}>
          <div class="btn-row">
            ${['CREATED', 'PAID', 'SHIPPED', 'COMPLETED', 'CANCELLED', 'HIDDEN', 'candidate'].map(state => html`
              <${Badge} of=${state} />
            `)}
          </div>
          <div class="btn-row">
            ${['CREATED', 'PAID', 'SHIPPED', 'CANCELLED'].map(state => html`
              <${Badge} of=${state} bare />
            `)}
          </div>
        <//>
        <${Show}
          name="Money, Time, OrderNo, Index, Copy"
          use=${
            '<${Money} of=${{ amount: 129800, currency: "CNY" }} />\n<${Time} at=${order.created_at} />  <${OrderNo} of=${no} />'
          }>
          <div class="line" data-wrap data-gap="l">
            <${Money} of=${cny(129_800)} />
            <${Money} of=${{ amount: 129_800, currency: 'JPY' }} />
            <${Money} of=${cny(-5_000)} />
            <${Time} at=${at} />
            <${Time} at=${at} exact />
            <${OrderNo} of=${NUMBER} />
            <${Index} of=${1_204_331} />
            <${Copy} text=${NUMBER} />
          </div>
        <//>
        <${Show}
          name="Figure"
          use=${'<${Figure} name value href move tone note spark />\ngoes in <div class="figures">; always links to its rows'}>
          <div class="figures">
            <${Figure}
              name=${t('Orders')}
              href="#/orders"
              value="231"
              move="+12%"
              tone="good"
              note=${t('vs one week earlier')}
              spark=${html`<${Spark} of=${[3, 5, 4, 8, 9, 12]} />`}
            />
          </div>
        <//>
        <${Show} name="Text, Amount, Select" use=${'<${Text} label value onInput help fault />\nfault=${problem?.at("/title")}'}>
          <${Text}
            label=${t('Name')}
            value=${text}
            onInput=${setText}
            placeholder=${t('such as: Size, Colour')}
            help=${t('Separate them with commas.')}
          />
          <${Text} label=${t('Units')} value="x" onInput=${() => {}} fault=${t('Enter the number of units')} />
          <div class="grid-2">
            <${Amount} label=${t('Price')} value=${price} onInput=${setPrice} />
            <${Select}
              label=${t('Status')}
              value="ACTIVE"
              onInput=${() => {}}
              options=${[
                ['ACTIVE', t('Active')],
                ['DRAFT', t('Draft')],
              ]}
            />
          </div>
        <//>
        <${Show}
          name="Check, Stepper, Segments"
          use=${
            '<${Check} look="switch" label help value onInput />\n<${Stepper} label value onInput min max />\n<${Segments} label value onInput options />'
          }>
          <${Check} label=${t('For sale')} value=${on} onInput=${setOn} />
          <${Check}
            look="switch"
            label=${t('Compact rows')}
            help=${t('Optional, in the shop’s time zone. It then changes by itself.')}
            value=${on}
            onInput=${setOn}
          />
          <div class="line" data-gap="l" data-wrap>
            <${Stepper} label=${t('Quantity')} value=${count} onInput=${setCount} max=${5} />
            <${Segments}
              label=${t('Time range')}
              value=${span}
              onInput=${setSpan}
              options=${[
                ['hour', t('Hour')],
                ['day', t('Day')],
                ['week', t('Week')],
              ]}
            />
          </div>
        <//>
        <${Show}
          name="Menu, Dialog, Confirm, toast"
          use=${
            '<${Menu} label title><${Item} icon onClick>…<//><//>\n<${Confirm} title verb typed="3" onConfirm onClose />\ntoast(t("Moved"), { undo })'
          }>
          <div class="btn-row">
            <${Menu}
              label=${
                html`
                  ${t('More actions')}
                  <${Icon} name="chevron-down" size="s" />
                `
              }>
              <${Item} icon="pencil">${t('Edit')}<//>
              <${Item} icon="arrow-right">${t('Move')}<//>
              <hr />
              <${Item} icon="trash-2" tone="bad">
                ${t('Remove')}
              <//>
            <//>
            <button class="btn" onClick=${() => setOpen('dialog')}>
              Dialog
            </button>
            <button class="btn" onClick=${() => setOpen('confirm')}>
              Confirm
            </button>
            <button class="btn" onClick=${() => toast(t('Moved'), { undo: () => toast(t('Saved')) })}>
              toast
            </button>
          </div>
        <//>
        <${Show}
          name="Banner"
          use=${'<div class="banner" data-tone="warn">\ntone: none, good, warn, bad · shown once, next to what it is about'}>
          ${[
            ['', 'info', t('Everything that has happened in the shop, in order and without gaps.')],
            ['good', 'circle-check', t('The import is complete.')],
            ['warn', 'clock', t('This data is {n} s old.', { n: 14 })],
            ['bad', 'wifi-off', t('Can’t reach the server. Your changes are kept and will be sent once the connection is back.')],
          ].map(([tone, icon, words]) => html`
            <div class="banner" data-tone=${tone}>
              <${Icon} name=${icon} />
              <p>${words}</p>
            </div>
          `)}
        <//>
        <${Show}
          name="Pairs, Meter, Bars"
          use=${
            '<${Pairs} of=${[[name, value], …]} end />\n<${Meter} part=${0.66} tone="warn" />\n<${Bars} of=${[{ name, value, shown }]} />'
          }>
          <${Pairs}
            end
            of=${[
              [t('Updated'), html`<${Time} at=${at} exact />`],
              [t('Version'), '0.4.1'],
            ]}
          />
          <${Meter} part=${0.66} />
          <${Bars}
            of=${[
              { name: t('Paid'), value: 84, shown: '84' },
              { name: t('Shipped'), value: 37, shown: '37' },
            ]}
          />
        <//>
        <${Show}
          name="Steps, Timeline"
          use=${
            '<${Steps} of=${[{ label, note, state: "done" | "now" | "next" }]} />\n<${Timeline} of=${[{ icon, tone, what, by, detail, quote, at, index }]} />'
          }>
          <${Steps}
            of=${[
              { label: t('Ordered'), note: '14:01', state: 'done' },
              { label: t('Paid'), note: '14:02', state: 'done' },
              { label: t('Shipped'), state: 'now' },
              { label: t('Completed'), state: 'next' },
            ]}
          />
          <${Timeline}
            of=${[
              { icon: 'truck', tone: 'good', what: t('Shipped'), quote: 'SF Express', at },
              { icon: 'credit-card', tone: 'good', what: t('Payment received'), at },
            ]}
          />
        <//>
        <${Show}
          name="Chart"
          use=${
            '<${Chart} label at series=${[{ name, values, fill, past, step }]} />\nat in seconds · label describes the chart in words'
          }>
          <${Chart}
            height=${150}
            label=${t('Orders')}
            at=${[0, 1, 2, 3, 4, 5, 6, 7].map(n => 1_795_000_000 + n * 3_600)}
            series=${[
              { name: t('This period'), values: [3, 5, 4, 8, 9, 7, 12, 11], fill: true },
              { name: t('One week earlier'), values: [2, 4, 5, 6, 8, 8, 9, 12], past: true },
            ]}
          />
        <//>
        <${Show}
          name="Thumb, with-thumb"
          use=${'<span class="with-thumb"><${Thumb} of name />…</span>\nlong names are cut off with an ellipsis, never wrapped'}>
          <span class="with-thumb">
            <${Thumb} name="White tea" />
            <span class="two-lines">
              <b class="strong">White tea cake from the spring harvest, wrapped in bamboo leaf</b>
              <span class="faint small">WHC-1 · 357 g</span>
            </span>
          </span>
        <//>
        <${Show} name="Loading" use="<\${Loading} rows=\${4} />      lists have their own">
          <${Loading} rows=${4} />
        <//>
        <${Show} name="Empty" use=${'<${Empty} icon title action>why it is empty, and what to do<//>'}>
          <${Empty}
            icon="shopping-bag"
            title=${t('No orders yet')}
            action=${
              html`<button class="btn" data-kind="main">
                ${t('New order')}
              </button>`
            }>
            ${t('New orders appear here right away.')}
          <//>
        <//>
        <${Show} name="Fault" use=${'<${Fault} error=${error} />\nsays what still works and what to do next'}>
          <${Fault} error=${problem('NO_QUORUM')} />
        <//>
        <${Show} name="Card" use=${'<${Card} title note end foot flush>…<//>\nflush: for a table or list that extends to the edges'}>
          <${Card}
            title=${t('Customer')}
            note=${t('{n} order|{n} orders', { n: 3 })}
            end=${
              html`<button class="btn" data-size="s">
                ${t('Add')}
              </button>`
            }
            foot=${t('As of')}>
            <p class="dim">Li Wei</p>
          <//>
        <//>
      </div>
      ${open === 'dialog' && html`
        <${ActionDialog}
          title=${t('Ship order')}
          note=${t('The buyer sees the tracking number. All fields may stay empty.')}
          verb=${t('Ship')}
          onRun=${() => setOpen('')}
          onClose=${() => setOpen('')}>
          <${Text} lines=${3} label=${t('Note')} value=${text} onInput=${setText} />
        <//>
      `}
      ${open === 'confirm' && html`
        <${Confirm}
          title=${t('Remove {node} from the cluster?', { node: '3' })}
          verb=${t('Remove {node}', { node: '3' })}
          typed="3"
          onClose=${() => setOpen('')}
          onConfirm=${() => setOpen('')}>
          <p>${t('The shop is online, but one more failure would stop new orders and changes.')}</p>
        <//>
      `}
    <//>
  `;
}

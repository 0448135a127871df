// The dialog that lists the keyboard shortcuts.

import { t } from '../../browser/lib/i18n.js';
import { places } from '../lib/places.js';
import { html } from '../../browser/lib/ui.js';
import { Dialog } from '../../browser/components/dialog.js';

/** @param {{ onClose: () => void }} props */
export default ({ onClose }) => html`
  <${Dialog} title=${t('Keyboard shortcuts')} onClose=${onClose}>
    <div class="grid-2">
      ${[
        [
          t('Anywhere'),
          [
            [`${t('Ctrl')} K`, t('Search or jump to')],
            ['?', t('Show this list')],
            ['Esc', t('Close menu or dialog')],
            [`${t('Ctrl')} S`, t('Save')],
          ],
        ],
        [
          t('In a list'),
          [
            ['/', t('Search')],
            ['j  k', t('Next or previous row')],
            ['Enter', t('Open')],
            ['x', t('Select')],
          ],
        ],
        [
          t('Go to'),
          places()
            .filter(place => place.keys)
            .map(place => [place.keys, t(place.label)]),
        ],
        [
          t('After-sales'),
          [
            ['a', t('Approve')],
            ['r', t('Reject')],
            ['z', t('Undo')],
          ],
        ],
      ].map(([title, rows]) => html`
        <div>
          <h3 class="small">${title}</h3>
          <dl class="keys">
            ${
              /** @type {string[][]} */ (rows).map(([keys, label]) => html`
                <dt>
                  ${keys
                    .split(' ')
                    .filter(Boolean)
                    .map(key => html`
                      <kbd>${key}</kbd>${' '}
                    `)}
                </dt>
                <dd>${label}</dd>
              `)
            }
          </dl>
        </div>
      `)}
    </div>
  <//>
`;

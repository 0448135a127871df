// The merchant's own style sheet.

import { t } from '../../../browser/lib/i18n.js';
import { html } from '../../../browser/lib/ui.js';
import { editorPage, FieldCard } from './frame.js';

/** @param {import('./frame.js').Editor} editor */
const Form = ({ input }) => html`
  <${FieldCard} title=${t('Own CSS')}>
    ${input('css', t('Style sheet'), {
      lines: 20,
      class: 'input mono',
      spellcheck: false,
      autocapitalize: 'off',
      placeholder: '.store-head .name { text-transform: uppercase }',
      help: t('It applies to all pages of the shop, with every theme. To undo it, empty this field.'),
    })}
  <//>
`;

export default editorPage(Form, '/config/css');

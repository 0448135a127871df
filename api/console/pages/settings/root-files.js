// The files by which services such as WeChat verify that the merchant owns the shop's domain.

import { t } from '../../../browser/lib/i18n.js';
import { html } from '../../../browser/lib/ui.js';
import { Rows } from '../../components/inputs.js';
import { editorPage, FieldCard } from './frame.js';

/** @param {import('./frame.js').Editor} editor */
const Form = ({ field, input }) => html`
  <${FieldCard} title=${t('Domain verification')}>
    <p class="small dim">
      ${t(
        'Search engines and other services give you a file to prove that the domain is yours. Copy its name and its content here. It works even while the shop is closed.',
      )}
    </p>
    <${Rows}
      ...${field('files', t('Verification files'))}
      help=${t('Add only files from your own accounts: the creator of a file can claim the domain at that service.')}
      add=${t('Add a file')}
      blank=${{ name: '', text: '' }}>
      ${(/** @type {number} */ at) => html`
        ${input(`files/${at}/name`, t('File name'), {
          placeholder: 'MP_verify_….txt',
          autocapitalize: 'off',
          spellcheck: false,
        })}
        ${input(`files/${at}/text`, t('Content of the file'), { lines: 2, autocapitalize: 'off', spellcheck: false })}
      `}
    <//>
  <//>
`;

export default editorPage(Form, '/config/root-files');

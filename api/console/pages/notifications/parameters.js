// The fields of a template that Aliyun, WeChat or Alipay has approved. A form keeps them as rows, the API as an object.

import { t } from '../../../browser/lib/i18n.js';
import { html } from '../../../browser/lib/ui.js';
import { Text } from '../../../browser/components/fields.js';
import { Rows } from '../../components/inputs.js';

/** @param {{ name: string, text: string }[]} rows */
export const parametersOf = rows =>
  Object.fromEntries(rows.filter(row => row.name || row.text).map(row => [row.name.trim(), row.text]));

/** @param {{ field: import('../../components/form.js').Binder, medium: string, problem?: any }} props */
export function Parameters({ field, medium, problem }) {
  const rows = field('parameters', t('Fields of the template'));
  return html`
    <${Rows} ...${rows} fault=${problem?.at?.('/parameters')} add=${t('Add a field')} blank=${{ name: '', text: '' }}>
      ${(/** @type {number} */ at) => html`
        <${Text}
          ...${field(`parameters/${at}/name`, t('Name of the field'))}
          placeholder=${{ WECHAT: 'thing1', ALIPAY: 'keyword1' }[medium] ?? 'order'}
          autocapitalize="off"
        />
        <${Text}
          data-template
          ...${field(`parameters/${at}/text`, t('Its text'))}
          fault=${problem?.at?.(`/parameters/${rows.value[at].name.trim()}`)}
        />
      `}
    <//>
  `;
}

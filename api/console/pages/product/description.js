// A product's description. A plain one stays plain until the person asks for formatting.

import { t } from '../../../browser/lib/i18n.js';
import { html } from '../../../browser/lib/ui.js';
import { Button } from '../../components/actions.js';
import { Text } from '../../../browser/components/fields.js';
import { asMarkdown, MarkdownField } from '../../components/markdown.js';

/** @param {{ editor: ReturnType<typeof import('../../components/edit.js').useEditor> }} props */
export function Description({ editor: { values, field, set } }) {
  const bound = field('description', t('Description'));
  if (values.description_format === 'MARKDOWN') return html`<${MarkdownField} lines=${8} ...${bound} />`;
  return html`
    <${Text} lines=${5} help=${t('Plain text, shown as it is typed.')} ...${bound} />
    <div>
      <${Button}
        icon="pencil"
        size="s"
        onClick=${() => set({ description: asMarkdown(values.description), description_format: 'MARKDOWN' })}>
        ${t('Use headings, lists and links')}
      <//>
    </div>
  `;
}

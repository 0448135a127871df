// A dialog whose fields are sent with one write.

import { t } from '../../browser/lib/i18n.js';
import { html, useState } from '../../browser/lib/ui.js';
import { tidy, useWrite } from './edit.js';
import { useDraft, useGuard } from './form.js';
import { ActionDialog } from './overlay.js';

/**
 * `initial` is read once, so a `version` in it stays the one on which the input is based. `verbOf` makes
 * the label of the button from the values. `isGuarded` asks before the page is left with input.
 * @param {{ initial?: object, required?: string[], write: (values: any) => Promise<unknown>, done?: string | ((result: any) => string), onClose: () => void,
 *   children?: (field: import('./form.js').Binder, values: any) => any, [more: string]: any }} props
 */
export function FormDialog({ initial = {}, required = [], write, done = t('Saved'), onClose, children, verbOf, isGuarded, ...more }) {
  const { busy, problem, run } = useWrite(onClose);
  const { values, changed, field } = useDraft(useState(initial)[0], problem);
  useGuard(!!isGuarded && changed.length > 0);
  return html`
    <${ActionDialog}
      ready=${required.every(name => values[name])}
      onRun=${() => run(() => write(tidy(values)), done)}
      ...${{ busy, problem, onClose, ...more }}
      verb=${verbOf?.(values) ?? more.verb ?? t('Save')}>
      ${children?.(field, values)}
    <//>
  `;
}

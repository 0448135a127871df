// The dialog that sends a test message, and says why the service refused it.

import { t } from '../../../browser/lib/i18n.js';
import { session } from '../../lib/session.js';
import { html } from '../../../browser/lib/ui.js';
import { tidy, useWrite } from '../../components/edit.js';
import { Text } from '../../../browser/components/fields.js';
import { useDraft } from '../../components/form.js';
import { ActionDialog } from '../../components/overlay.js';
import { Banner } from '../../components/state.js';
import { hasRecipients, recipientLabel } from './services.js';
import { failureText } from './words.js';

/**
 * @param {{ channel: import('./frame.js').Channel, write: (values: any) => Promise<unknown>, onClose: () => void,
 *   children?: (field: import('../../components/form.js').Binder) => any }} props
 */
export function TestDialog({ channel: { name, medium, service, staff_recipients }, write, onClose, children }) {
  const { busy, problem, run } = useWrite(onClose);
  const own = medium === 'EMAIL' ? session.value?.staff.email : staff_recipients[0];
  const { values, field } = useDraft({ recipient: own, parameters: [] }, problem);
  const refusal = problem?.code?.startsWith('PROVIDER_') && problem.body.detail;
  /** @param {{ delivered: boolean }} result */
  const done = ({ delivered }) => {
    if (delivered) return t('The test message has arrived');
    if (service === 'ALIYUN') return t('Aliyun has accepted it, but not confirmed its delivery. Check the phone.');
    return service === 'PREVIEW' ? t('A preview channel sends nothing') : t('The service has accepted the test message');
  };
  return html`
    <${ActionDialog}
      title=${t('Send a test')}
      note=${name}
      verb=${t('Send a test')}
      ready=${!hasRecipients(medium) || !!values.recipient}
      problem=${!refusal && problem}
      onRun=${() => run(() => write(tidy(values)), done)}
      ...${{ busy, onClose }}>
      ${hasRecipients(medium) ? html`
        <${Text} autofocus ...${field('recipient', recipientLabel(medium))} />
      ` : html`
        <p>${t('The message goes to the group chat.')}</p>
      `}
      ${children?.(field)}
      ${refusal && html`<${Banner} tone="bad" text=${failureText(problem.body.details?.reason)} detail=${refusal} />`}
    <//>
  `;
}

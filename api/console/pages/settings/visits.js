// Whether the storefront's visits are counted.

import { t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { html } from '../../../browser/lib/ui.js';
import { Banner } from '../../components/state.js';
import { editorPage, FieldCard } from './frame.js';

/** @param {import('./frame.js').Editor} editor */
const Form = ({ values, input }) => html`
  <${FieldCard} title=${t('Visitor counting')}>
    ${input('enabled', t('Count visits to the shop'), {
      help: t('For visitors, page views and conversion in your reports. If you turn it off, earlier counts stay.'),
    })}
    <p class="small dim">${t('No cookie is set, no IP address is stored, and nothing is sent to other companies.')}</p>
    ${values.enabled && html`
      <${Banner} text=${t('Mention the counting in your privacy policy, and check whether your law requires consent.')}>
        ${href('/shop/legal') && html`<a href=${href('/shop/legal')}>${t('Legal pages')}</a>`}
      <//>
    `}
  <//>
`;

export default editorPage(Form, '/config/visits');

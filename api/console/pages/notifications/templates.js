// All scenes in one language, each with a link to its text for every medium.

import { useResource } from '../../lib/api.js';
import { isLocal } from '../../lib/foreign.js';
import { shopLanguages, t } from '../../../browser/lib/i18n.js';
import { isInUse } from '../../lib/places.js';
import { EU } from '../../../browser/lib/regions.js';
import { href, route, setQuery } from '../../../browser/lib/router.js';
import { session } from '../../lib/session.js';
import { html } from '../../../browser/lib/ui.js';
import { Icon } from '../../../browser/components/basic.js';
import { Select } from '../../../browser/components/fields.js';
import { Card, UnloadedCard } from '../../components/page.js';
import { MessagesPage } from './frame.js';
import { audienceNames, isAboutAgents, mediumNames, scenesByAudience } from './words.js';

/** @param {import('../../../browser/types').SceneText} text */
const link = ({ scene, medium, language, template }) => html`
  <a class="btn" data-size="s" key=${medium} href=${href(`/notifications/templates/${scene}/${medium}/${language}`)}>
    ${template && html`<${Icon} name="pencil" size="s" label=${t('Your own text')} />`}
    ${mediumNames()[medium]}
  </a>
`;

/** @param {string} scene @param {import('../../../browser/types').SceneText[]} texts */
function isUsed(scene, texts) {
  if (isAboutAgents(scene)) return isInUse('AGENTS') || texts.some(one => one.scene === scene && one.template);
  return scene !== 'order.vat_kept' || EU.includes(session.value?.shop?.country ?? '');
}

export default function Templates() {
  const { data, error } = useResource('/notification-templates', { language: route.value.query.language });
  /** @type {import('../../../browser/types').SceneText[] | undefined} */
  const texts = data?.data;
  return html`
    <${MessagesPage} path="/notification-templates">
      ${texts ? html`
        <div class="template-language">
          <${Select}
            label=${t('Language')}
            value=${route.value.query.language ?? texts[0].language}
            options=${Object.entries(shopLanguages)}
            help=${t('Buyers get messages in their language. A pencil marks the texts that you have changed.')}
            onInput=${(/** @type {string} */ language) => setQuery({ language })}
          />
        </div>
        ${Object.entries(scenesByAudience()).map(([audience, scenes]) => html`
          <${Card} flush key=${audience} title=${audienceNames()[audience]}>
            <ul>
              ${Object.entries(scenes).map(
                ([scene, [name, when]]) =>
                  isUsed(scene, texts) && html`
                    <li class="card-part scene-row" key=${scene} aria-label=${name}>
                      <div>
                        <b class="strong">${name}</b>
                        <p class="small dim">${when}</p>
                      </div>
                      <div class="line" data-wrap>
                        ${texts.filter(one => one.scene === scene && (one.template || isLocal(one.medium))).map(link)}
                      </div>
                    </li>
                  `,
              )}
            </ul>
          <//>
        `)}
      ` : html`
        <${UnloadedCard} error=${error} />
      `}
    <//>
  `;
}

// The look of the shop: logo, colours, home page and footer.

import { showsChina } from '../../lib/foreign.js';
import { t } from '../../../browser/lib/i18n.js';
import { logoPicture } from '../../../browser/lib/photos.js';
import { route } from '../../../browser/lib/router.js';
import { html, useEffect, useState } from '../../../browser/lib/ui.js';
import { Check, Parsed, Select, Text } from '../../../browser/components/fields.js';
import { MarkdownField } from '../../components/markdown.js';
import { Card } from '../../components/page.js';
import { PictureField } from '../../components/picture-field.js';
import { Colours, LogoAdvice, Presets, Shapes } from './look/brand.js';
import { useLook } from './look/editor.js';
import { Fold } from './look/folds.js';
import { LookPage } from './look/frame.js';
import { HomeCard } from './look/home.js';
import { LinkField } from './look/links.js';

/** @typedef {{ look: import('./look/editor.js').LookEditor }} Props */

/** @returns {Record<string, { title: string, fields: string[], form: (props: Props) => any, spot?: string }>} */
const parts = () => ({
  colours: { title: t('Colours'), fields: ['colours'], form: Colours },
  shapes: { title: t('Type and shapes'), fields: [], form: Shapes },
  announcement: { title: t('Announcement'), fields: ['announcement'], form: Announcement, spot: '.announcement' },
  footer: { title: t('Contact and footer'), fields: ['contact', 'footer_text'], form: Footer, spot: 'footer' },
  sharing: { title: t('Icon, search engines and sharing'), fields: ['icon', 'description', 'share_picture'], form: Sharing },
  law: {
    title: t('Price note and registrations'),
    fields: ['tax_note', 'icp_number', 'public_security_number'],
    form: Law,
    spot: 'footer',
  },
});

export default function Look() {
  const look = useLook();
  const [open, setOpen] = useState(route.value.query.open ?? '');
  const all = parts();
  const isWrong = (/** @type {string} */ name) => all[name].fields.some(look.errorIn);
  useEffect(() => {
    // After a rejected save, the error must be in view.
    const wrong = look.problem && (Object.keys(all).find(isWrong) ?? look.errorIn('sections')?.pointer.slice(1));
    if (wrong) setOpen(wrong);
  }, [!look.problem]);
  const row = /^sections\/(\d+)/.exec(open)?.[1];
  /** @param {string} at */
  const openSection = at => {
    setOpen(at);
    look.setPath('/');
  };
  /** @param {string[]} names */
  const folds = (...names) => html`
    <div class="folds">
      ${Object.entries(all).map(
        ([name, { title, form: Form }]) =>
          names.includes(name) && html`
            <${Fold}
              key=${name}
              title=${title}
              isOpen=${open === name}
              isWrong=${isWrong(name)}
              onToggle=${() => setOpen(open === name ? '' : name)}>
              <${Form} look=${look} />
            <//>
          `,
      )}
    </div>
  `;
  return html`
    <${LookPage} title=${t('Online shop')} look=${look} spot=${row ? `.home > :nth-child(${Number(row) + 1})` : all[open]?.spot}>
      ${look.isLoaded && html`
        <${Card} flush label=${t('Style')}>
          <div class="card-part stack">
            <${PictureField} ...${look.field('logo')} prepare=${logoPicture} takesSvg />
            <${LogoAdvice} look=${look} />
            <${Presets} look=${look} />
          </div>
          ${folds('colours', 'shapes')}
        <//>
        <${HomeCard} look=${look} open=${open} onOpen=${openSection} />
        <${Card} flush title=${t('On every page')}>
          ${folds('announcement', 'footer', 'sharing', 'law')}
        <//>
      `}
    <//>
  `;
}

/** @param {Props} props */
const Announcement = ({ look }) => html`
  <${Text} ...${look.text('announcement/label', t('Text'))} help=${t('A bar above the header, such as for holidays or an offer.')} />
  <${LinkField} look=${look} at="announcement" label=${t('Link')} />
`;

/** @param {Props} props */
function Footer({ look }) {
  const profiles = look.field('contact/social_links', t('Social media'));
  return html`
    <${Text} type="email" ...${look.field('contact/email', t('E-mail'))} />
    <${Check}
      ...${look.field('contact/form', t('Contact form'))}
      help=${t('The footer links to it. Its messages appear under Enquiries.')}
    />
    <${Text} type="tel" ...${look.field('contact/phone', t('Phone'))} />
    <${Text} lines=${3} ...${look.text('contact/address', t('Address'))} />
    <${Text} lines=${2} ...${look.text('contact/hours', t('Opening hours'))} />
    <${Parsed}
      lines=${2}
      ...${profiles}
      value=${profiles.value ?? []}
      placeholder=${t('https://www.instagram.com/…')}
      help=${t('One address on each line.')}
      show=${(/** @type {string[]} */ links) => links.join('\n')}
      read=${(/** @type {string} */ text) => text.split(/\s+/).filter(Boolean)}
    />
    ${(showsChina() || look.values.contact?.wechat_picture) && html`
      <${PictureField} ...${look.field('contact/wechat_picture', t('QR code for WeChat'))} />
    `}
    <${MarkdownField} lines=${3} ...${look.text('footer_text')} />
  `;
}

/** @param {Props} props */
const Sharing = ({ look }) => html`
  <${PictureField}
    ...${look.field('icon')}
    prepare=${logoPicture}
    takesSvg
    help=${t('A square image for browser tabs and home screens.')}
  />
  <${Text} ...${look.text('description')} />
  <${PictureField}
    ...${look.field('share_picture')}
    help=${t('Without one, the first image of the home page is used, or the logo.')}
  />
`;

/** @param {Props} props */
function Law({ look }) {
  const note = look.field('price_note');
  return html`
    <${Select}
      label=${note.label}
      value=${String(note.value ?? '')}
      onInput=${(/** @type {string} */ next) => note.onInput(next && next === 'true')}
      options=${[
        ['', t('As the country’s rules say')],
        ['true', t('Beside all prices')],
        ['false', t('Nowhere')],
      ]}
      help=${t('Such as “incl. tax, plus shipping”.')}
    />
    <${Text} ...${look.text('tax_note')} help=${t('For example, if you are a small business that charges none.')} />
    ${(showsChina() || look.values.icp_number || look.values.public_security_number) && html`
      <${Text} ...${look.field('icp_number')} placeholder="京ICP备12345678号-1" help=${t('For websites in mainland China.')} />
      <${Text} ...${look.field('public_security_number')} placeholder="京公网安备11010502030000号" />
    `}
  `;
}

// A message as its recipient sees it.

import { t } from '../../../browser/lib/i18n.js';
import { html, useLayoutEffect, useRef, useState } from '../../../browser/lib/ui.js';
import { Segments } from '../../../browser/components/fields.js';
import { Card, Pairs } from '../../components/page.js';

/**
 * Fills a frame with an e-mail. The frame inherits the console's policy, which forbids styles in markup
 * but not those set by the console's scripts. So they are taken out before parsing, and set afterwards.
 * The server escapes `<` and `"` in all texts, so the patterns match only its own markup.
 * @param {any} view the frame's window @param {string} markup
 */
function showMail(view, markup) {
  const sheet = new view.CSSStyleSheet();
  const styles = /<style>(.*?)<\/style>/gs;
  sheet.replaceSync([...markup.matchAll(styles)].map(([, rules]) => rules).join(''));
  const mail = new DOMParser().parseFromString(markup.replace(styles, '').replaceAll(' style="', ' data-style="'), 'text/html');
  const page = view.document;
  page.documentElement.replaceWith(mail.documentElement);
  page.adoptedStyleSheets = [sheet];
  for (const one of page.querySelectorAll('[data-style]')) one.style.cssText = one.dataset.style;
  for (const link of page.links) Object.assign(link, { target: '_blank', rel: 'noreferrer' });
}

/** The sandbox runs no scripts and sends no forms. Links open in a new tab. @param {{ markup: string, look: string }} props */
function MailFrame({ markup, look }) {
  const frame = useRef(/** @type {any} */ (null));
  const [loads, setLoads] = useState(0);
  useLayoutEffect(() => {
    if (!loads) return;
    const element = frame.current;
    showMail(element.contentWindow, markup);
    const { body } = element.contentDocument;
    const observer = new ResizeObserver(() => (element.style.height = `${body.offsetHeight + 1}px`));
    observer.observe(body);
    return () => observer.disconnect();
  }, [markup, loads]);
  return html`
    <iframe
      ref=${frame}
      class="mail-frame"
      data-look=${look}
      title=${t('E-mail')}
      sandbox="allow-same-origin allow-popups allow-popups-to-escape-sandbox"
      srcdoc="<!doctype html>"
      onLoad=${() => setLoads(loads + 1)}></iframe>
  `;
}

/**
 * @param {{ title: string, note?: string, of: { subject: string, text: string, html: string | null, parameters?: Record<string, string> } }} props
 */
export function MessageContent({ title, note, of: { subject, text, html: markup, parameters = {} } }) {
  const [look, setLook] = useState('desk');
  const looks = [
    ['desk', t('On a computer')],
    ['phone', t('On a phone')],
    ['text', t('Plain text')],
  ];
  return html`
    <${Card}
      flush
      title=${title}
      end=${markup && html`<${Segments} label=${t('Appearance')} value=${look} onInput=${setLook} options=${looks} />`}
      foot=${note}>
      ${subject && html`<p class="card-part strong message-text">${subject}</p>`}
      ${markup && look !== 'text' ? html`
        <div class="mail-stage">
          <${MailFrame} markup=${markup} look=${look} />
        </div>
      ` : (
        text && html`<p class="card-part pre message-text">${text}</p>`
      )}
      ${Object.keys(parameters).length > 0 && html`
        <div class="card-part">
          <${Pairs} of=${Object.entries(parameters)} />
        </div>
      `}
    <//>
  `;
}

// Shows descriptions and code. Both are only ever rendered as text.

import { Copy } from '../../browser/components/basic.js';
import { html } from '../../browser/lib/ui.js';

/** Longer code is shown without colours, which would block the page. */
const COLOURED_CHARS_MAX = 100_000;
const STRING = /"(?:\\.|[^"\\])*"/.source;
const TOKEN = new RegExp(`(${STRING}:?|(?<= )(?:-?\\d+(?:\\.\\d+)?|true|false|null)(?=,?$)|^// .*)`, 'm');

/** One line of Markdown, with code and bold text. @param {{ of?: string }} props */
export const Inline = ({ of = '' }) =>
  of.split(/(`[^`]+`|\*\*[^*]+\*\*)/).map((part, at) => {
    if (at % 2 === 0) return part;
    return part.startsWith('`') ? html`<code>${part.slice(1, -1)}</code>` : html`<b>${part.slice(2, -2)}</b>`;
  });

/** Markdown with headings, paragraphs and lists. @param {{ of: string }} props */
export const Prose = ({ of }) => html`
  <div class="guide-text">
    ${of.split('\n\n').map(block => {
      if (block.startsWith('## ')) return html`<h2>${block.slice(3)}</h2>`;
      if (!block.startsWith('- '))
        return html`
          <p>
            <${Inline} of=${block} />
          </p>
        `;
      return html`
        <ul>
          ${block
            .slice(2)
            .split('\n- ')
            .map(item => html`
              <li>
                <${Inline} of=${item} />
              </li>
            `)}
        </ul>
      `;
    })}
  </div>
`;

/** Indents JSON without parsing it, because JavaScript would round integers above 2^53. @param {string} json */
export function indentJson(json) {
  let depth = 0;
  const newLine = () => `\n${'  '.repeat(Math.max(depth, 0))}`;
  return json.replace(new RegExp(`${STRING}|\\{\\}|\\[\\]|[{}[\\],:]|\\s+`, 'g'), token => {
    if (token === '{' || token === '[') return ((depth += 1), token + newLine());
    if (token === '}' || token === ']') return ((depth -= 1), newLine() + token);
    return token === ',' ? token + newLine() : token === ':' ? ': ' : token.trim();
  });
}

/** @param {string} code */
function coloured(code) {
  if (code.length > COLOURED_CHARS_MAX) return code;
  /** @param {string} token */
  const kind = token =>
    token.startsWith('//') ? 'comment' : token.endsWith(':') ? 'name' : token.startsWith('"') ? 'text' : 'value';
  return code.split(TOKEN).map((part, at) => (at % 2 ? html`<span data-token=${kind(part)}>${part}</span>` : part));
}

/** @param {{ title: any, code: string, plain?: boolean, children?: any }} props */
export const Code = ({ title, code, plain, children }) => html`
  <div class="sample">
    <div class="sample-head">
      <span class="line">${title}</span>
      <span class="line push">
        ${children}
        <${Copy} text=${code} />
      </span>
    </div>
    <pre tabindex="0">${plain ? code : coloured(code)}</pre>
  </div>
`;

/** The method of an operation, or the status of an error. @param {{ of: string }} props */
export const Method = ({ of }) => html`
  <span class="method" data-method=${of}>
    ${of}
  </span>
`;

/** A path that can be broken after each slash. @param {{ of: string }} props */
export const Path = ({ of }) => html`
  <code class="path">
    ${of.split(/(?<=\/)/).map(part => html`
      <span class=${part.startsWith('{') ? 'variable' : undefined}>${part}</span>
      <wbr />
    `)}
  </code>
`;

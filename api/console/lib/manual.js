// Reads the merchant's manual, the Markdown files in manual/. They use a small part of Markdown:
//
//   ## Title of a topic
//   <!-- its-id: /the/routes /that/it/:explains -->
//   Paragraphs and lists, one line for each item, with **labels** and [links][/a/route].

/**
 * `to` is the route of a link.
 * @typedef {{ text: string, isLabel?: boolean, to?: string }} Span
 * @typedef {{ tag: 'p' | 'ol' | 'ul', lines: Span[][] }} Block
 * @typedef {{ id: string, title: string, screens: string[], blocks: Block[] }} Topic
 */

/** @param {string} line @returns {Span[]} */
const spansOf = line =>
  line.split(/(\*\*.+?\*\*|\[.+?\]\[.+?\])/).map(text => {
    const [, label, link, to] = /^\*\*(.+)\*\*$|^\[(.+)\]\[(.+)\]$/.exec(text) ?? [];
    return { text: label ?? link ?? text, isLabel: !!label, to };
  });

/** @param {string} source @returns {Block} */
const blockOf = source => ({
  tag: source.startsWith('1. ') ? 'ol' : source.startsWith('- ') ? 'ul' : 'p',
  lines: source.split('\n').map(line => spansOf(line.replace(/^(\d+\.|-) /, ''))),
});

/** @param {string} markdown @returns {Topic[]} */
export function topicsOf(markdown) {
  // The definitions of links serve only readers of the repository.
  const [, ...sections] = markdown.replace(/\r|^\[\/.*\]: .*/gm, '').split(/^## /m);
  return sections.map(section => {
    const [title, head, ...blocks] = section.trim().split('\n\n');
    const [id, ...screens] = head.replace(/^<!-- | -->$/g, '').split(/:? /);
    return { id, title, screens, blocks: blocks.map(blockOf) };
  });
}

/** @param {string | null} [name] the `manual` of a language */
export async function readTopics(name) {
  const reply = await fetch(new URL(`../manual/${name ?? 'en'}.md`, import.meta.url));
  if (!reply.ok) throw new Error(`the manual answers with status ${reply.status}`);
  return topicsOf(await reply.text());
}

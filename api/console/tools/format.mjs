// Formats the code. Prettier does not support htm templates, so they are converted to JSX and back.
//
//   node tools/format.mjs [files]      without files: the whole project

import { parse } from '@babel/parser';
import { readFileSync, writeFileSync } from 'node:fs';
import { format } from 'prettier';
import { isVendored, root, sourcesIn } from './sources.mjs';

const options = { printWidth: 130, singleQuote: true, arrowParens: 'avoid', bracketSameLine: true };
/** Precedes a component that JSX would take for an element, because it begins in lower case. */
const MARK = '$$';

/** @param {string} source @param {object} [more] */
const read = (source, more) =>
  parse(source, { sourceType: 'module', plugins: ['jsx'], createParenthesizedExpressions: true, ...more });

/**
 * Calls `visit` for every node, parents first. If it returns true, the children are skipped.
 * @param {any} node @param {(node: any) => boolean | void} visit
 */
function walk(node, visit) {
  if (!node || typeof node !== 'object') return;
  if (Array.isArray(node)) return node.forEach(item => walk(item, visit));
  if (typeof node.type === 'string' && visit(node)) return;
  for (const [name, value] of Object.entries(node)) if (name !== 'loc' && !name.endsWith('Comments')) walk(value, visit);
}

/**
 * Replaces the outermost nodes for which `pick` returns a text.
 * @param {string} source @param {any} tree @param {(node: any) => string | undefined} pick
 */
function rewrite(source, tree, pick, from = tree.start, to = tree.end) {
  let out = '',
    at = from;
  walk(tree, node => {
    const text = node.start >= at ? pick(node) : undefined;
    if (text === undefined) return;
    out += source.slice(at, node.start) + text;
    at = node.end;
    return true;
  });
  return out + source.slice(at, to);
}

/** @param {string} source @param {any} tree @param {number} [from] @param {number} [to] @returns {string} */
function toJsx(source, tree, from = tree.start, to = tree.end) {
  return rewrite(
    source,
    tree,
    node => {
      if (node.type !== 'TaggedTemplateExpression' || node.tag.name !== 'html') return;
      const { quasis, expressions } = node.quasi;
      /** @type {string[]} */
      const open = [];
      let out = '',
        inTag = false,
        quote = '';
      quasis.forEach((/** @type {any} */ quasi, /** @type {number} */ n) => {
        const text = quasi.value.raw;
        for (let at = 0; at < text.length; at += 1) {
          const char = text[at];
          if (quote) {
            if (char === quote) quote = '';
            out += char;
            continue;
          }
          if (!inTag && text.startsWith('<//>', at)) {
            out += `</${open.pop()}>`;
            at += 3;
            continue;
          }
          if (!inTag && char === '<') {
            inTag = true;
            const name = /^<([a-z][\w-]*)/.exec(text.slice(at))?.[1];
            if (name) open.push(name);
            else if (text.startsWith('</', at)) open.pop();
          } else if (inTag && (char === '"' || char === "'")) quote = char;
          else if (inTag && char === '>') {
            inTag = false;
            if (text[at - 1] === '/') open.pop();
          }
          out += char;
        }
        if (n === expressions.length) return;
        const expression = toJsx(source, expressions[n], quasi.end + 2, quasis[n + 1].start - 1);
        if (inTag && out.endsWith('<')) {
          const name = /^[A-Z]/.test(expression) ? expression : MARK + expression;
          open.push(name);
          out += name;
        } else if (inTag && out.endsWith('...')) out = `${out.slice(0, -3)}{...${expression}}`;
        else out += `{${expression}}`;
      });
      return `(<>${out}</>)`;
    },
    from,
    to,
  );
}

/** @param {string} source @param {any} tree @param {boolean} [inside] @param {number} [from] @param {number} [to] @returns {string} */
function toHtm(source, tree, inside = false, from = tree.start, to = tree.end) {
  const text = (/** @type {any} */ node) => toHtm(source, node, true);
  const between = (/** @type {any} */ node) => node.children.map(text).join('');
  if (inside) {
    switch (tree.type) {
      case 'JSXText':
        return source.slice(tree.start, tree.end);
      case 'JSXExpressionContainer':
        return `\${${toHtm(source, tree.expression, false, tree.start + 1, tree.end - 1)}}`;
      case 'JSXSpreadAttribute':
        return `...\${${toHtm(source, tree.argument)}}`;
      case 'JSXAttribute':
        return source.slice(tree.start, tree.value?.start ?? tree.end) + (tree.value ? text(tree.value) : '');
      case 'StringLiteral':
        return source.slice(tree.start, tree.end);
      case 'JSXFragment':
        return between(tree);
      case 'JSXElement': {
        const { openingElement: head, closingElement: foot } = tree;
        const name = source.slice(head.name.start, head.name.end),
          own = /^[A-Z]/.test(name) || name.startsWith(MARK);
        let out = `<${own ? `\${${name.replace(MARK, '')}}` : name}`,
          at = head.name.end;
        for (const attribute of head.attributes) {
          out += source.slice(at, attribute.start) + text(attribute);
          at = attribute.end;
        }
        return out + source.slice(at, head.end) + between(tree) + (foot ? (own ? '<//>' : `</${name}>`) : '');
      }
    }
  }
  return rewrite(
    source,
    tree,
    node => {
      const jsx = node.type === 'ParenthesizedExpression' ? node.expression : node;
      if (jsx.type !== 'JSXElement' && jsx.type !== 'JSXFragment') return;
      const body = text(jsx);
      if (jsx === node) return `html\`${body}\``;
      const before = source.slice(node.start + 1, jsx.start),
        after = source.slice(jsx.end, node.end - 1);
      return jsx.type === 'JSXFragment' ? `html\`${body.replaceAll('\n  ', '\n')}\`` : `html\`${before}${body}${after}\``;
    },
    from,
    to,
  );
}

/** Removes fragments that contain only one element. @param {string} source */
const unwrap = source => {
  const tree = read(source);
  return rewrite(
    source,
    tree.program,
    node => {
      if (node.type !== 'JSXFragment') return;
      const real = node.children.filter(
        (/** @type {any} */ child) => child.type !== 'JSXText' || child.value.trim() || !child.value.includes('\n'),
      );
      const inner = unwrapInside(source, node);
      return real.length === 1 && real[0].type === 'JSXElement' ? inner.trim() : `<>${inner}</>`;
    },
    0,
    source.length,
  );
};
/** @param {string} source @param {any} node */
const unwrapInside = (source, node) => {
  const text = source.slice(node.openingFragment.end, node.closingFragment.start);
  return text.includes('<>') ? unwrap(`(<x>${text}</x>)`).slice(4, -5) : text;
};

const files = process.argv.slice(2).length
  ? process.argv.slice(2)
  : [
      'app.js',
      'eslint.config.js',
      '../sdk/schema-types.mjs',
      ...sourcesIn('../browser').filter(file => !isVendored(file)),
      ...sourcesIn('lib', 'components', 'pages', 'style', 'tools', 'tests', '../storefront', '../reference'),
    ];
for (const file of files) {
  const path = new URL(file, root),
    source = readFileSync(path, 'utf8');
  let text;
  if (file.endsWith('.css')) text = await format(source, { ...options, parser: 'css' });
  else {
    const jsx = unwrap(toJsx(source, { ...read(source).program, start: 0, end: source.length }));
    const laid = await format(jsx, { ...options, parser: 'babel' });
    text = toHtm(laid, { ...read(laid).program, start: 0, end: laid.length });
  }
  if (text !== source) {
    writeFileSync(path, text);
    console.log(file);
  }
}

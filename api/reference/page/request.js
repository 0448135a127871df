// Turns the values of an example or of the form into an HTTP request, and into code that sends it.

/** @typedef {import('./document.js').Operation} Operation */
/** @typedef {import('./examples.js').Example} Example */

/**
 * Returns the address, and the headers except the two keys.
 * @param {Operation} operation @param {Example} values @param {string} home The node's address, with a final slash.
 */
export function requestOf(operation, { path = {}, query = {}, version, body, file }, home) {
  const filled = operation.path.replace(/\{(\w+)\}/g, (_, name) => encodeURIComponent(path[name]));
  const search = new URLSearchParams(Object.entries(query).map(([name, value]) => [name, String(value)])).toString();
  /** @type {Record<string, string>} */
  const headers = { 'Accept-Language': 'en' };
  if (version) headers['If-Match'] = version;
  if (file) headers['Content-Type'] = 'application/octet-stream';
  else if (body !== undefined) headers['Content-Type'] = 'application/json';
  return { url: `${home}${filled.slice(1)}${search && `?${search}`}`, headers };
}

/** The environment variable from which code takes its bearer key. @param {Operation} operation */
function keyVariable({ isOpen, keys }) {
  if (isOpen) return undefined;
  if (keys.includes('shopKey')) return 'AGORA_KEY';
  return keys.includes('adminKey') ? 'AGORA_ADMIN_KEY' : 'AGORA_TOKEN';
}

/** @param {string} text */
const forShell = text => `'${text.replaceAll("'", "'\\''")}'`;
/** @param {any} value @param {string} margin */
const indented = (value, margin) => JSON.stringify(value, null, 2).replaceAll('\n', `\n${margin}`);
/** @param {Example} example */
const savedAs = ({ type }) => (type === 'application/pdf' ? 'document.pdf' : undefined);

/** @type {Record<string, (operation: Operation, example: Example, home: string) => string>} */
export const snippets = {
  curl(operation, example, home) {
    const { url, headers } = requestOf(operation, example, home);
    const key = keyVariable(operation);
    return [
      `curl ${operation.method === 'GET' ? '' : `-X ${operation.method} `}${forShell(url)}`,
      key && `-H "Authorization: Bearer $${key}"`,
      operation.isKeyed && '-H "Idempotency-Key: $(uuidgen)"',
      ...Object.entries(headers).map(([name, value]) => `-H ${forShell(`${name}: ${value}`)}`),
      example.body && `-d ${forShell(indented(example.body, '  '))}`,
      example.file && `--data-binary @${example.file}`,
      savedAs(example) && `-o ${savedAs(example)}`,
    ]
      .filter(Boolean)
      .join(' \\\n  ');
  },

  JavaScript(operation, example, home) {
    const { url, headers } = requestOf(operation, example, home);
    const key = keyVariable(operation);
    return [
      example.file && 'import { readFile } from "node:fs/promises";\n',
      operation.isKeyed && '// Keep this key for every retry of the request.\nconst key = crypto.randomUUID();',
      `const response = await fetch(${JSON.stringify(url)}, {`,
      `  method: "${operation.method}",`,
      '  headers: {',
      key && `    "Authorization": \`Bearer \${process.env.${key}}\`,`,
      operation.isKeyed && '    "Idempotency-Key": key,',
      ...Object.entries(headers).map(([name, value]) => `    "${name}": ${JSON.stringify(value)},`),
      '  },',
      example.body && `  body: JSON.stringify(${indented(example.body, '  ')}),`,
      example.file && `  body: await readFile("${example.file}"),`,
      '});',
    ]
      .filter(Boolean)
      .join('\n');
  },
};

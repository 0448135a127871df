// Reads the OpenAPI document: its operations in the order of the page, and its schemas.

/** @typedef {Record<string, any>} Schema */
/** @typedef {{ name: string, in: string, required?: boolean, deprecated?: boolean, description?: string, schema: Schema }} Parameter */
/**
 * @typedef {object} Operation
 * @property {string} id
 * @property {string} title
 * @property {string} method
 * @property {string} path
 * @property {string} tag
 * @property {string} text
 * @property {boolean} deprecated
 * @property {string | undefined} permission
 * @property {string[]} keys The names of the security schemes, of which one is enough.
 * @property {boolean} isOpen Whether it works without a key.
 * @property {boolean} isKeyed Whether it needs an `Idempotency-Key`.
 * @property {boolean} isVersioned Whether it needs `If-Match`.
 * @property {Parameter[]} parameters
 * @property {Schema | undefined} body
 * @property {boolean} needsBody
 * @property {boolean} takesFile
 * @property {{ status: number, text: string, schema?: Schema, type?: string }[]} successes
 * @property {number[]} failures
 */

const METHODS = ['POST', 'GET', 'PUT', 'PATCH', 'DELETE'];

/** Turns `getSkuByCode` into "Get SKU by code". @param {string} id */
function titleOf(id) {
  const words = id
    .replace(/[A-Z]/g, letter => ` ${letter.toLowerCase()}`)
    .replace('open api', 'OpenAPI')
    .replace('aftersale', 'after-sale');
  return words.replace(/^.|\b(sku|api)/g, part => part.toUpperCase());
}

/** Follows a `$ref`, and keeps what stands beside it. @param {any} document @param {Schema} schema @returns {Schema} */
export function resolve(document, { $ref, ...own }) {
  if (!$ref) return own;
  const [, , section, name] = $ref.split('/');
  return { ...resolve(document, document.components[section][name]), title: name, ...own };
}

/**
 * Returns a schema without references, and without `null` among its types and alternatives.
 * @param {any} document @param {Schema} given @returns {Schema}
 */
export function simplify(document, given) {
  const { oneOf, anyOf, ...schema } = resolve(document, given);
  /** @type {Schema[]} */
  const all = oneOf ?? anyOf ?? [];
  const options = all.filter(one => one.type !== 'null');
  const types = [schema.type ?? []].flat();
  if (options.length < all.length || types.includes('null')) schema.nullable = true;
  const valueTypes = types.filter(type => type !== 'null');
  if (valueTypes.length > 1) return { ...schema, type: undefined, options: valueTypes.map(type => ({ ...schema, type })) };
  if (types.length) schema.type = valueTypes[0];
  if (options.length === 1) return { ...simplify(document, options[0]), ...schema };
  return options.length ? { ...schema, options } : schema;
}

/** @param {any} document @param {string} path @param {string} method @param {any} given @returns {Operation} */
function operationOf(document, path, method, given) {
  const parameters = given.parameters.map((/** @type {Schema} */ one) => resolve(document, one));
  const needs = (/** @type {string} */ name) =>
    parameters.some((/** @type {Parameter} */ one) => one.name === name && one.required);
  const content = given.requestBody?.content ?? {};
  const statuses = Object.keys(given.responses).map(Number);
  /** @type {string[][]} */
  const security = given.security.map(Object.keys);
  return {
    id: given.operationId,
    title: titleOf(given.operationId),
    method: method.toUpperCase(),
    path,
    tag: given.tags[0],
    text: [given.summary, given.description].filter(Boolean).join(' '),
    deprecated: given.deprecated === true,
    permission: given['x-permission'],
    keys: security.flat(),
    isOpen: security.length === 0 || security.some(names => names.length === 0),
    isKeyed: needs('Idempotency-Key'),
    isVersioned: needs('If-Match'),
    parameters,
    body: content['application/json']?.schema,
    needsBody: given.requestBody?.required === true,
    takesFile: 'application/octet-stream' in content,
    successes: statuses
      .filter(status => status < 300)
      .map(status => {
        const { description, content = {} } = given.responses[status];
        const text = description === given.summary ? '' : description;
        // A table is CSV unless the request chooses another format.
        const type = 'text/csv' in content ? 'text/csv' : Object.keys(content)[0];
        return { status, text, schema: content['application/json']?.schema, type };
      }),
    failures: statuses.filter(status => status >= 400),
  };
}

/** Returns all operations: a collection, then one of its items, then the rest. Aliases are last. @param {any} document */
export function operationsOf(document) {
  const place = (/** @type {Operation} */ { deprecated, path, method }) =>
    `${Number(deprecated)}${Number(!path.startsWith('/api/v2'))}${path.replaceAll('{', '!')} ${METHODS.indexOf(method)}`;
  return Object.entries(document.paths)
    .flatMap(([path, methods]) => Object.entries(methods).map(([method, one]) => operationOf(document, path, method, one)))
    .sort((a, b) => (place(a) < place(b) ? -1 : 1));
}

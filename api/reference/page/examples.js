// Gives every operation an example that fits today's schemas.
//
// Examples come from `recorded.json`, which holds requests to a real node and its responses. Fields that have been
// removed since are left out. Required fields and operations that are newer take their values from the recorded
// examples of fields with the same name, so a change of the API rarely needs a new recording.

import { simplify } from './document.js';

/** @typedef {import('./document.js').Operation} Operation */
/** @typedef {import('./document.js').Schema} Schema */
/**
 * @typedef {object} Example
 * @property {Record<string, string>} [path]
 * @property {Record<string, string | number>} [query]
 * @property {string} [version] The value of `If-Match`.
 * @property {any} [body]
 * @property {string} [file] The name of the file that is the body.
 * @property {number} [status]
 * @property {any} [response]
 * @property {string} [type] The media type of a response that is not JSON.
 * @property {string} [text] The beginning of such a response.
 */

/** The end of an invented id. */
const SOME_ID = '01marbb4vj0000000100000028';

/** @param {any} value */
const typeOf = value => (Array.isArray(value) ? 'array' : Number.isInteger(value) ? 'integer' : typeof value);

/**
 * Returns what is wrong with a value, each with its JSON pointer.
 * @param {any} document @param {Schema} given @param {any} value @returns {string[]}
 */
export function faultsOf(document, given, value, at = '') {
  const schema = simplify(document, given);
  const fault = (/** @type {string} */ what) => [`${at}: ${JSON.stringify(value)} ${what}`];
  if (value === null) return schema.nullable || !schema.type ? [] : fault('is not allowed');
  if (schema.options)
    return schema.options.some((/** @type {Schema} */ one) => !faultsOf(document, one, value).length)
      ? []
      : fault('is no option');
  const type = typeOf(value);
  if (schema.type && schema.type !== type && !(schema.type === 'number' && type === 'integer'))
    return fault(`is no ${schema.type}`);
  if (schema.enum && !schema.enum.includes(value)) return fault('is not listed');
  if (type === 'string' && schema.pattern && !new RegExp(schema.pattern).test(value)) return fault(`is not ${schema.pattern}`);
  if (schema.format === 'date-time' && Number.isNaN(Date.parse(value))) return fault('is no time');
  const size = type === 'string' || type === 'array' ? [...value].length : value;
  const [least, most] = [
    schema.minimum ?? schema.minLength ?? schema.minItems,
    schema.maximum ?? schema.maxLength ?? schema.maxItems,
  ];
  if (size < least || size > most) return fault('is beyond the limits');
  if (type === 'array')
    return value.flatMap((/** @type {any} */ item, /** @type {number} */ n) =>
      faultsOf(document, schema.items ?? {}, item, `${at}/${n}`),
    );
  if (type !== 'object') return [];
  const missing = (schema.required ?? []).filter((/** @type {string} */ name) => value[name] === undefined);
  if (missing.length) return [`${at}: lacks ${missing.join(', ')}`];
  return Object.entries(value).flatMap(([name, field]) => {
    const own = schema.properties?.[name] ?? schema.additionalProperties ?? true;
    return own === false ? [`${at}/${name}: is unknown`] : faultsOf(document, own === true ? {} : own, field, `${at}/${name}`);
  });
}

/**
 * Returns the function that gives the example of an operation.
 * @param {any} document @param {Record<string, Example>} recorded @returns {(operation: Operation) => Example}
 */
export function examplesOf(document, recorded) {
  /** All recorded values by the name of their field. @type {Map<string, any[]>} */
  const known = new Map();
  /** @param {any} value */
  const learn = value => {
    for (const [name, field] of Object.entries(value && typeof value === 'object' ? value : {})) {
      if (!known.has(name)) known.set(name, []);
      if (field !== null) known.get(name)?.push(field);
      learn(field);
    }
  };
  learn(Object.values(recorded));

  /** @param {Schema} given @param {string} name @returns {any} */
  function invent(given, name) {
    const schema = simplify(document, given);
    const prefix = /^\^([a-z]+_)\[/.exec(schema.pattern ?? '')?.[1];
    const candidates = [
      ...(schema.examples ?? []),
      ...(known.get(name) ?? []),
      ...(schema.title === 'Money' ? (known.get('price') ?? []) : []),
      ...(schema.format === 'date-time' ? (known.get('created_at') ?? []) : []),
      ...[
        schema.default,
        schema.enum?.[0],
        prefix && prefix + SOME_ID,
        schema.nullable ? null : undefined,
        false,
        1,
        schema.minimum,
      ],
    ];
    const found = candidates.find(one => one !== undefined && !faultsOf(document, given, one).length);
    if (found !== undefined) return found;
    if (schema.options) return invent(schema.options[0], name);
    if (schema.type === 'array') return [invent(schema.items, name.replace(/s$/, ''))];
    // Nothing can be guessed for a text with a new name: its schema needs `examples`.
    return schema.type === 'object' ? fit(given, {}) : undefined;
  }

  /** @param {Schema} given @param {any} value @returns {any} */
  function fit(given, value) {
    const schema = simplify(document, given);
    if (Array.isArray(value) && schema.items) return value.map(item => fit(schema.items, item));
    if (value === null || typeOf(value) !== 'object' || !schema.properties) return value;
    const kept = Object.keys(value).filter(name => name in schema.properties || schema.additionalProperties);
    const names = [...new Set([...kept, ...(schema.required ?? [])])];
    return Object.fromEntries(
      names.map(name => [
        name,
        name in value ? fit(schema.properties[name] ?? {}, value[name]) : invent(schema.properties[name], name),
      ]),
    );
  }

  return operation => {
    const example = { ...recorded[operation.id] };
    const isNew = !(operation.id in recorded);
    for (const { name, in: place, required, schema } of operation.parameters) {
      if (required && (place === 'path' || place === 'query'))
        example[place] = { ...example[place], [name]: example[place]?.[name] ?? invent(schema, name) };
    }
    if (operation.isVersioned) example.version ??= '"v1"';
    if (isNew && operation.takesFile) example.file = 'upload';
    if (operation.body && !example.file && (example.body || operation.needsBody))
      example.body = fit(operation.body, example.body ?? {});
    const success = operation.successes.find(one => one.status === example.status) ?? operation.successes[0];
    example.status = success.status;
    if (success.schema) example.response = fit(success.schema, example.response ?? {});
    else if (isNew) example.type = success.type ?? 'application/octet-stream';
    return example;
  };
}

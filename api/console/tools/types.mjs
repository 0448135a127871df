// Writes types.d.ts from the API's own description, so that pages are checked against what the server
// really sends.
//
//   node tools/types.mjs [--check]

import { generate, record } from './record.mjs';

const { schemas } = record.components;

/** @param {any} schema @returns {string} */
function type(schema) {
  if (schema.$ref) return schema.$ref.split('/').at(-1);
  if (schema.enum) return schema.enum.map(value => JSON.stringify(value)).join(' | ');
  const choices = schema.oneOf ?? schema.anyOf;
  // Alternatives beside `properties` only state which of them are required.
  if (choices && !schema.properties) return choices.map(type).join(' | ');
  if (Array.isArray(schema.type)) return schema.type.map(one => type({ ...schema, type: one })).join(' | ');
  switch (schema.type) {
    case 'array':
      return `(${type(schema.items ?? {})})[]`;
    case 'integer':
    case 'number':
      return 'number';
    case 'string':
    case 'boolean':
    case 'null':
      return schema.type;
    case 'object':
      return schema.properties
        ? members(schema)
        : `Record<string, ${schema.additionalProperties?.type ? type(schema.additionalProperties) : 'any'}>`;
    default:
      return 'any';
  }
}

/** @param {any} schema */
function members({ properties, required = [] }) {
  const rows = Object.entries(properties).map(
    ([name, one]) => `${/^\w+$/.test(name) ? name : `'${name}'`}${required.includes(name) ? '' : '?'}: ${type(one)}`,
  );
  return `{ ${rows.join('; ')} }`;
}

const text = Object.entries(schemas)
  .sort(([a], [b]) => (a < b ? -1 : 1))
  .map(([name, schema]) => `export type ${name} = ${type(schema).replace(/^\((.*)\)$/, '$1')};`);
generate('types.d.ts', text);

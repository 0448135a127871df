// Turns JSON schemas into TypeScript, for the console and the SDK.

/** @param {any} schema @returns {string} */
export function type(schema) {
  if (schema.$ref) return schema.$ref.split('/').at(-1);
  if (schema.allOf) return schema.allOf.map(part => `(${type(part)})`).join(' & ');
  if (schema.const !== undefined) return JSON.stringify(schema.const);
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

/** @param {Record<string, any>} schemas */
export const namedTypes = schemas =>
  Object.entries(schemas)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, schema]) => `export type ${name} = ${type(schema).replace(/^\((.*)\)$/, '$1')};`);

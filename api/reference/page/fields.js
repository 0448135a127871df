// The fields of a schema, and the parameters of an operation.

import { Icon } from '../../browser/components/basic.js';
import { t } from '../../browser/lib/i18n.js';
import { html, useState } from '../../browser/lib/ui.js';
import { simplify } from './document.js';
import { Inline } from './text.js';

/** @typedef {import('./document.js').Schema} Schema */

/** @param {any} document @param {Schema} schema @returns {string} */
function typeName(document, schema) {
  const nameOf = (/** @type {Schema} */ one) => typeName(document, simplify(document, one));
  if (schema.options) return [...new Set(schema.options.map(nameOf))].join(' | ');
  if (schema.type === 'array') return `${nameOf(schema.items ?? {})}[]`;
  if (schema.type === 'object') return schema.title ?? 'object';
  return schema.format === 'date-time' ? 'date-time' : (schema.type ?? 'any');
}

/** @param {number | undefined} least @param {number | undefined} most */
function range(least, most) {
  const [from, to] = [least, most].map(limit => limit?.toLocaleString('en'));
  if (from && to) return from === to ? from : `${from} – ${to}`;
  return from ? `≥ ${from}` : to && `≤ ${to}`;
}

/** Returns the limits of a value, in Markdown. @param {Schema} schema */
function limitsOf(schema) {
  const [length, items] = [range(schema.minLength, schema.maxLength), range(schema.minItems, schema.maxItems)];
  const prefix = /^\^([a-z]+_)\[/.exec(schema.pattern ?? '')?.[1];
  return [
    range(schema.minimum, schema.maximum),
    length && t('{range} characters', { range: length }),
    items && t('{range} items', { range: items }),
    prefix ? t('Begins with `{prefix}`', { prefix }) : schema.pattern && `\`${schema.pattern}\``,
    schema.default !== undefined && t('Default: `{value}`', { value: JSON.stringify(schema.default) }),
    schema.examples && t('Example: `{value}`', { value: JSON.stringify(schema.examples[0]).replace(/^"|"$|\\(?=")/g, '') }),
  ].filter(Boolean);
}

/**
 * Nested fields are rendered only when they are opened, because a schema may contain itself.
 * @param {{ document: any, name: string, schema: Schema, required?: boolean, isReturned?: boolean, description?: string, deprecated?: boolean }} props
 */
export function Field({ document, name, schema: given, required, isReturned, description, deprecated }) {
  const [isOpen, setOpen] = useState(false);
  const schema = simplify(document, given);
  const item = schema.type === 'array' ? simplify(document, schema.items ?? {}) : schema;
  /** @type {Schema[]} */
  const alternatives = item.options?.map((/** @type {Schema} */ one) => simplify(document, one)) ?? [item];
  const shapes = alternatives.filter(
    one => Object.keys(one.properties ?? {}).length || one.additionalProperties?.constructor === Object,
  );
  const text = description ?? schema.description ?? item.description;
  const limits = isReturned ? [] : [...limitsOf(schema), ...(item === schema ? [] : limitsOf(item))];
  return html`
    <li>
      <div class="field-head">
        <code class="strong">${name}</code>
        <span class="faint">
          ${typeName(document, schema)}
          ${schema.nullable && ' | null'}
        </span>
        ${required && !isReturned && html`<span class="warn">${t('required')}</span>`}
        ${required === false && isReturned && html`<span class="faint">· ${t('may be absent')}</span>`}
        ${(deprecated ?? schema.deprecated) && html`<span class="tag">${t('deprecated')}</span>`}
      </div>
      ${text && html`
        <p class="dim">
          <${Inline} of=${text} />
        </p>
      `}
      ${limits.length > 0 && html`
        <p class="tiny faint">
          <${Inline} of=${limits.join(' · ')} />
        </p>
      `}
      ${item.enum && html`
        <p class="values">
          ${item.enum.map((/** @type {any} */ value) => html`
            <code>${String(value)}</code>
          `)}
        </p>
      `}
      ${shapes.length > 0 && html`
        <button type="button" class="unfold" aria-expanded=${isOpen} onClick=${() => setOpen(!isOpen)}>
          <${Icon} name=${isOpen ? 'chevron-down' : 'chevron-right'} size="s" />
          ${t('Fields of {name}', { name })}
        </button>
      `}
      ${isOpen &&
        shapes.map((shape, at) => html`
          ${at > 0 && html`<p class="tiny faint">${t('or')}</p>`}
          <${Fields} document=${document} schema=${shape} isReturned=${isReturned} />
        `)}
    </li>
  `;
}

/** Required fields come first, deprecated ones last. @param {{ document: any, schema: Schema, isReturned?: boolean }} props */
export function Fields({ document, schema, isReturned }) {
  const { properties = {}, required = [], additionalProperties } = simplify(document, schema);
  const place = (/** @type {string} */ name) =>
    name === 'id' ? 0 : properties[name].deprecated ? 3 : required.includes(name) ? 1 : 2;
  return html`
    <ul class="fields">
      ${Object.keys(properties)
        .sort((a, b) => place(a) - place(b))
        .map(name => html`
          <${Field}
            key=${name}
            document=${document}
            name=${name}
            schema=${properties[name]}
            required=${required.includes(name)}
            isReturned=${isReturned}
          />
        `)}
      ${typeof additionalProperties === 'object' && html`<${Field} document=${document} name="*" schema=${additionalProperties} />`}
    </ul>
  `;
}

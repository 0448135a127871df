// Finds operations by name, path, description, permission or field, and errors by their code.

import { simplify } from './document.js';

/** @typedef {import('./reference.js').Reference} Reference */
/** @typedef {{ href: string, label: string, title: string, note: string }} Hit */

/** @param {Reference} reference @returns {(query: string) => Hit[]} */
export function searchOf({ document, operations, resources, codes }) {
  /** @param {import('./document.js').Schema | undefined} schema */
  const fields = schema => Object.keys((schema && simplify(document, schema).properties) ?? {});
  // The texts of an entry begin with the most telling one.
  const entries = [
    ...operations.map(one => ({
      hit: { href: `#/operations/${one.id}`, label: one.method, title: one.title, note: one.path },
      texts: [
        `${one.title} ${one.id}`,
        `${one.method} ${one.path} ${resources.find(({ name }) => name === one.tag)?.title}`,
        `${one.text} ${one.permission ?? ''}`,
        [...one.parameters.map(({ name }) => name), ...fields(one.body), ...fields(one.successes[0].schema)].join(' '),
      ],
      penalty: one.title.length / 100 + (one.deprecated ? 2 : 0),
    })),
    ...codes.map(({ code, status, title }) => ({
      hit: { href: `#/errors/${code}`, label: String(status), title: code, note: title },
      texts: [`${code} ${status}`, title],
      penalty: 0.5,
    })),
  ].map(entry => ({ ...entry, texts: entry.texts.map(text => text.toLowerCase()) }));

  return query => {
    const words = query.toLowerCase().split(/\s+/).filter(Boolean);
    return entries
      .map(({ hit, texts, penalty }) => ({
        hit,
        penalty,
        places: words.map(word => texts.findIndex(text => text.includes(word))),
      }))
      .filter(({ places }) => !places.includes(-1))
      .map(({ hit, penalty, places }) => ({ hit, distance: places.reduce((sum, place) => sum + place, penalty) }))
      .sort((a, b) => a.distance - b.distance)
      .map(({ hit }) => hit);
  };
}

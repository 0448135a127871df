// Finds operations by name, address, description, permission or field, and errors by their code.
//
// Every word of the query must occur. Its distance depends on where: a word of the title is nearer than one of the
// description. Of equal hits, the more general one is first: that with a common verb, and the shorter title and path.

import { simplify } from './document.js';

/** @typedef {import('./document.js').Operation} Operation */
/** @typedef {import('./document.js').Schema} Schema */
/** @typedef {import('./reference.js').Reference} Reference */
/** @typedef {{ href: string, label: string, title: string, note: string }} Hit */
/** @typedef {{ hit: Hit, words: Map<string, number>, penalty: number, operation?: Operation }} Entry */

const FILLERS = ['a', 'an', 'the', 'to', 'of', 'for', 'how'];
/** An operation whose verb or resource is one of these words is also found by the others of its line. */
const SYNONYMS = [
  ['create', 'place', 'add', 'new', 'make', 'open', 'start', 'upload'],
  ['change', 'update', 'edit', 'replace'],
  ['get', 'read', 'show', 'fetch'],
  ['list', 'find'],
  ['delete', 'remove'],
  ['pictures', 'images', 'photos'],
];
/** Number of levels of a schema whose fields are found. */
const DEPTH_MAX = 3;

/** @param {string} text @returns {string[]} */
const wordsOf = text => text.toLowerCase().match(/[\p{L}\d_]+/gu) ?? [];
/** @param {string} word */
const singular = word => word.replace(/ies$/, 'y').replace(/(?<=ss|ch)es$|(?<!s)s$/, '');

/** Returns the smallest distance of each word. The parts of `sku_id` are words too. @param {[string, number][]} texts */
function indexOf(texts) {
  /** @type {Map<string, number>} */
  const words = new Map();
  /** @param {string} word @param {number} distance */
  const add = (word, distance) => words.set(word, Math.min(distance, words.get(word) ?? Infinity));
  for (const [text, distance] of texts) {
    for (const word of wordsOf(text)) {
      add(word, distance);
      for (const part of word.split('_')) add(part, distance + 0.25);
    }
  }
  return words;
}

/**
 * Returns the names of fields with their distances. Optional and nested ones are further away.
 * @param {any} document @param {Schema | undefined} given @param {number} distance @returns {[string, number][]}
 */
function fieldsOf(document, given, distance, depth = 1) {
  if (!given || depth > DEPTH_MAX) return [];
  const { items, properties = {}, required = [] } = simplify(document, given);
  if (items) return fieldsOf(document, items, distance, depth);
  return Object.entries(properties).flatMap(([name, schema]) => [
    /** @type {[string, number]} */ ([name, distance + (required.includes(name) ? 0 : 0.25)]),
    ...fieldsOf(document, schema, distance + 0.25, depth + 1),
  ]);
}

/** @param {any} document @param {Operation} operation @param {string} resource Its title. @returns {Entry} */
function entryOf(document, operation, resource) {
  const { id, title, method, path, text, permission = '', parameters, body, successes, deprecated } = operation;
  const named = wordsOf(title);
  const [verbs, nouns] = [named[0], resource.toLowerCase()].map(word => SYNONYMS.find(line => line.includes(word)));
  const words = indexOf([
    [`${title} ${id}`, 0],
    [`${method} ${verbs ?? ''}`, 1],
    [`${resource} ${nouns ?? ''} ${path.replace(/\{\w+\}/g, '')}`, 2],
    ...fieldsOf(document, body, 3),
    [`${parameters.map(({ name }) => name).join(' ')} ${permission}`, 4],
    [text, 5],
    ...fieldsOf(document, successes[0].schema, method === 'GET' ? 6 : 7),
  ]);
  const penalty = (named.length + path.split('/').length) / 5 + (verbs ? 0 : 1) + (deprecated ? 5 : 0);
  return { hit: { href: `#/operations/${id}`, label: method, title, note: path }, words, penalty, operation };
}

/** @param {string} wanted @param {Entry} entry */
function distanceOf(wanted, { words }) {
  const stem = singular(wanted);
  let least = Infinity;
  for (const [word, distance] of words) {
    if (word === wanted) least = Math.min(least, distance);
    else if (word.startsWith(wanted) || singular(word) === stem) least = Math.min(least, distance + 0.5);
  }
  return least;
}

/** Whether a query is the address of an operation, such as `GET /orders/01ma…`. @param {string} query @param {Operation} operation */
function isAddress(query, { method, path }) {
  const [, verb = method, given] = /^(?:(\w+)\s+)?(?:https?:\/\/[^/]+)?(\/[^?\s]*)/.exec(query.trim()) ?? [];
  if (!given || verb.toUpperCase() !== method) return false;
  const [parts, own] = [given, path].map(one => one.replace('/api/v2', '').split('/').filter(Boolean));
  return parts.length === own.length && own.every((part, at) => part === parts[at] || part.startsWith('{'));
}

/** @param {Pick<Reference, 'document' | 'operations'>} reference @returns {(query: string) => Hit[]} */
export function searchOf({ document, operations }) {
  const titles = new Map(document.tags.map((/** @type {any} */ tag) => [tag.name, tag['x-displayName']]));
  /** @type {Reference['codes']} */
  const codes = document['x-error-codes'];
  /** @type {Entry[]} */
  const entries = [
    ...operations.map(one => entryOf(document, one, String(titles.get(one.tag)))),
    ...codes.map(({ code, status, title }) => ({
      hit: { href: `#/errors/${code}`, label: String(status), title: code, note: title },
      words: indexOf([
        [`${code} ${status}`, 0],
        [title, 3],
      ]),
      penalty: 3,
    })),
  ];

  return query => {
    const typed = wordsOf(query);
    const wanted = typed.filter(word => typed.length === 1 || !FILLERS.includes(word));
    if (!wanted.length) return [];
    /** @param {Entry} entry */
    const distance = entry =>
      entry.operation && isAddress(query, entry.operation)
        ? entry.operation.path.split('{').length - 10
        : wanted.reduce((sum, word) => sum + distanceOf(word, entry), entry.hit.title === query.trim() ? 0 : entry.penalty);
    return entries
      .map(entry => ({ hit: entry.hit, distance: distance(entry) }))
      .filter(one => one.distance < Infinity)
      .sort((a, b) => a.distance - b.distance)
      .map(({ hit }) => hit);
  };
}

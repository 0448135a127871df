// Loads what the page shows: the document of the node that serves it, and the examples.

import { operationsOf } from './document.js';
import { examplesOf } from './examples.js';

/** @typedef {import('./document.js').Operation} Operation */
/** @typedef {{ name: string, title: string, text: string, operations: Operation[] }} Resource */
/** @typedef {{ code: string, status: number, title: string, retryable: boolean }} ErrorCode */
/** @typedef {Awaited<ReturnType<typeof loadReference>>} Reference */

/** The node's address as the browser knows it, so that it is also right behind a proxy. */
export const home = new URL('.', location.href).href;

/** @param {string} path */
export async function load(path) {
  const reply = await fetch(home + path);
  if (!reply.ok) throw new Error(`${path}: ${reply.status} ${reply.statusText}`);
  return reply.json();
}

export async function loadReference() {
  const [document, recorded] = await Promise.all([load('api/v2/openapi.json'), load('api-docs/page/recorded.json')]);
  const operations = operationsOf(document);
  /** @type {Resource[]} */
  const resources = document.tags.map((/** @type {any} */ tag) => ({
    name: tag.name,
    title: tag['x-displayName'],
    text: tag.description,
    operations: operations.filter(one => one.tag === tag.name),
  }));
  /** @type {{ title: string, resources: Resource[] }[]} */
  const subjects = document['x-tagGroups'].map((/** @type {any} */ { name, tags }) => ({
    title: name,
    resources: resources.filter(one => tags.includes(one.name)),
  }));
  /** @type {ErrorCode[]} */
  const codes = document['x-error-codes'];
  return { document, operations, resources, subjects, codes, exampleOf: examplesOf(document, recorded) };
}

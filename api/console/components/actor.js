// The actor of an event, in words.

import { t } from '../../browser/lib/i18n.js';

/** Returns the name and the icon of a kind of actors. @param {string} actor @returns {string[]} */
export const actorKind = actor =>
  ({
    stf: [t('Staff'), 'user'],
    key: [t('A program'), 'key-round'],
    acc: [t('Customer'), 'users'],
    shop: [t('Shop or admin key'), 'key-round'],
    guest: [t('Guest'), 'users'],
    provider: [t('Provider or carrier'), 'globe'],
    timer: [t('Automatic'), 'clock'],
  })[actor.split('_')[0]] ?? [actor, 'user'];

/**
 * Returns the name of an actor. A key or a customer can have any name, so only staff appear without their kind.
 * @param {{ actor?: string, actor_name?: string, actor_label?: string }} event
 */
export function actorName({ actor, actor_name: name, actor_label: label }) {
  if (!actor) return undefined;
  const [kind] = actorKind(actor);
  return name || (label ? `${kind} (${label})` : kind);
}

// Log entries, nodes and requests: details that operators and developers want to see, and merchants do not.

import { placeOf } from './places.js';
import { route } from '../../browser/lib/router.js';
import { session } from './session.js';
import { signal } from '../../browser/lib/ui.js';

const KEY = 'agora.technical';
const choice = signal(localStorage.getItem(KEY));

/** Whether the person sees them on every page. Until they choose, operators do. */
export const wantsTechnical = () => (choice.value ? choice.value === 'on' : session.value?.staff.role === 'OPERATOR');

export function toggleTechnical() {
  choice.value = wantsTechnical() ? 'off' : 'on';
  localStorage.setItem(KEY, choice.value);
}

/** Whether the page on display shows them. */
export const isTechnical = () => wantsTechnical() || !!placeOf(route.value.path)?.isTechnical;

// The list below the search field, as a combobox. The server renders its links, with the buyer's prices.

const input = /** @type {HTMLInputElement} */ (document.querySelector('form[role=search] [name=q]'));
const list = Object.assign(document.createElement('div'), { id: 'suggestions', role: 'listbox', ariaLabel: input.ariaLabel });
/** @type {Record<string, number>} */
const STEPS = { ArrowUp: -1, ArrowDown: 1 };

/** The text for which the list was made. */
let listed = '';
let request = new AbortController();

const options = () => [...list.querySelectorAll('a')];
const selected = () => options().find(option => option.ariaSelected === 'true');

/** @param {HTMLElement} [chosen] */
function select(chosen) {
  for (const option of options()) option.ariaSelected = String(option === chosen);
  input.setAttribute('aria-activedescendant', chosen?.id ?? '');
  chosen?.scrollIntoView({ block: 'nearest' });
}

/** Without links, the list closes. @param {HTMLElement[]} links */
function fill(links = []) {
  request.abort();
  list.replaceChildren(...links.map((link, at) => Object.assign(link, { id: `suggestion-${at}`, role: 'option', tabIndex: -1 })));
  list.hidden = !links.length;
  input.ariaExpanded = String(!list.hidden);
  select();
}

Object.assign(input, { role: 'combobox', ariaAutoComplete: 'list' });
input.setAttribute('aria-controls', list.id);
input.form?.append(list);
fill();

// The field keeps the focus, so that the list is still there for the click.
list.addEventListener('mousedown', event => event.preventDefault());
input.addEventListener('blur', () => fill());
input.addEventListener('input', () => fill(input.value.startsWith(listed) ? options() : []));
input.addEventListener('keydown', event => {
  if (list.hidden || event.isComposing) return;

  // The arrows also pass through the field itself.
  const stops = [undefined, ...options()];
  if (STEPS[event.key]) select(stops.at((stops.indexOf(selected()) + STEPS[event.key]) % stops.length));
  else if (event.key === 'Escape') fill();
  else if (event.key === 'Enter' && selected()) selected()?.click();
  else return;
  event.preventDefault();
});

/**
 * A failed request shows nothing, and the form still leads to the results.
 * @param {(signal: AbortSignal) => Promise<{ main: HTMLElement, isOk: boolean }>} load
 */
export async function suggest(load) {
  if (!input.value.trim() || document.activeElement !== input) return;
  request.abort();
  request = new AbortController();
  const { signal } = request;
  const loaded = await load(signal).catch(() => null);
  if (signal.aborted) return;

  listed = input.value;
  fill(loaded?.isOk ? [...loaded.main.querySelectorAll('a')] : []);
  document.getElementById('news')?.replaceChildren(loaded?.main.dataset.news ?? '');
}

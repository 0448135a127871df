// Browser features that are missing or different on pages without TLS, where small shops may start.

/** Returns a random UUID. `crypto.randomUUID` exists only on secure pages. */
export function uuid() {
  const bytes = crypto.getRandomValues(new Uint8Array(16));
  bytes[6] = (bytes[6] & 0x0f) | 0x40;
  bytes[8] = (bytes[8] & 0x3f) | 0x80;
  const hex = [...bytes].map(byte => byte.toString(16).padStart(2, '0')).join('');
  return hex.replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
}

/** Copies a text. `navigator.clipboard` exists only on secure pages. @param {string} text */
export async function copyText(text) {
  if (navigator.clipboard) return navigator.clipboard.writeText(text);
  const box = document.createElement('textarea');
  box.value = text;
  // A dialog makes everything outside of it inert.
  (document.querySelector('dialog[open]') ?? document.body).append(box);
  box.select();
  document.execCommand('copy');
  box.remove();
}

/**
 * Runs `task` while no other tab of this browser runs a task of the same name. Pages without TLS have
 * no locks: there, the task simply runs.
 * @template T @param {string} name @param {() => Promise<T>} task @returns {Promise<T>}
 */
export const alone = (name, task) => (navigator.locks ? navigator.locks.request(name, task) : task());

/** Offers a file for download. @param {Blob} blob @param {string} name */
export function download(blob, name) {
  const link = document.createElement('a');
  link.href = URL.createObjectURL(blob);
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}

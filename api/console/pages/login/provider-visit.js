// Remembers the page of the console while the browser visits an identity provider.

const KEY = 'agora.before-provider';

/** The step is left out of the history, or "back" would lead to the provider again. @param {string} url */
export function leaveFor(url) {
  sessionStorage.setItem(KEY, location.hash);
  location.replace(url);
}

export const pageAfterProvider = () => location.pathname + (sessionStorage.getItem(KEY) ?? '');

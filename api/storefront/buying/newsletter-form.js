// The sign-up for the newsletter. The form in the footer brings its own texts, so that it needs no other module.

const TIMEOUT_MS = 10_000;

export const hasNewsletter = () => !!document.querySelector('form.newsletter');

/** Requests the e-mail that confirms a subscription. @param {string} email @returns {Promise<'sent' | 'invalid' | 'failed'>} */
export async function signUp(email) {
  const headers = { 'Content-Type': 'application/json', 'Accept-Language': document.documentElement.lang };
  const request = { method: 'POST', headers, body: JSON.stringify({ email }), keepalive: true };
  const reply = await fetch('/api/v2/subscribers', { ...request, signal: AbortSignal.timeout(TIMEOUT_MS) }).catch(() => null);
  return reply?.ok ? 'sent' : reply?.status === 400 ? 'invalid' : 'failed';
}

/** @param {HTMLFormElement} form */
export async function submit(form) {
  const result = form.querySelector('[aria-live]');
  result?.replaceChildren();

  const outcome = await signUp(form.subscriber.value);
  result?.replaceChildren(form.dataset[outcome] ?? '');
  if (outcome === 'sent') form.reset();
}

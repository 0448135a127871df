// E-mail addresses as people write them. The API has their domains in ASCII.

const DIGITS = 'abcdefghijklmnopqrstuvwxyz0123456789';
/** Scripts with letters that look alike. */
const SIMILAR_SCRIPTS = [/\p{sc=Latin}/u, /\p{sc=Greek}/u, /\p{sc=Cyrillic}/u, /\p{sc=Armenian}/u];

/** Decodes Punycode (RFC 3492, with its constants). The result of wrong input is arbitrary. @param {string} code */
function decoded(code) {
  const end = code.lastIndexOf('-');
  const letters = [...code.slice(0, Math.max(end, 0))];
  let [point, at, bias, delta, weight, level] = [128, 0, 72, 0, 1, 36];
  for (const sign of code.slice(end + 1)) {
    const digit = DIGITS.indexOf(sign);
    const threshold = Math.min(Math.max(level - bias, 1), 26);
    delta += digit * weight;
    weight *= 36 - threshold;
    level += 36;
    if (digit >= threshold) continue;
    const places = letters.length + 1;
    const isFirst = point === 128 && at === 0;
    point += Math.floor((at + delta) / places);
    at = (at + delta) % places;
    letters.splice(at++, 0, String.fromCodePoint(point));
    delta = Math.floor(delta / (isFirst ? 700 : 2));
    delta += Math.floor(delta / places);
    for (bias = 0; delta > 455; bias += 36) delta = Math.floor(delta / 35);
    bias += Math.floor((36 * delta) / (delta + 38));
    [delta, weight, level] = [0, 1, 36];
  }
  return letters.join('');
}

/**
 * Returns an address with its international domain in its own letters, unless they could imitate another one.
 * @param {string} email
 */
export function readableEmail(email) {
  const start = email.lastIndexOf('@') + 1;
  const domain = email.slice(start);
  if (!start || !domain.includes('xn--')) return email;
  try {
    const labels = domain.split('.').map(label => (label.startsWith('xn--') ? decoded(label.slice(4)) : label));
    const isMixed = labels.some(label => SIMILAR_SCRIPTS.filter(script => script.test(label)).length > 1);
    const readable = labels.join('.');
    return !isMixed && new URL(`https://${readable}`).hostname === domain ? email.slice(0, start) + readable : email;
  } catch {
    return email;
  }
}

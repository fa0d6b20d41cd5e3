// Keeps an unsaved edit of the configuration in this tab, through a reload and through the end of a session. The edit
// can hold passwords, so it is encrypted with a key that the daemon gives only to its author.

import { guest } from './node.js';
import { beforeEnd, hasEnded, session } from './session.js';

/** @typedef {{ base: { revision: number, text: string }, text: string }} Draft */

const cipher = 'AES-GCM';
const nonceBytes = 12;

/** @type {Draft | null} */
let latest = null;

const slot = () => `draft ${guest.role} ${guest.name}`;

/** @param {string} text */
const decode = (text) => Uint8Array.from(atob(text), (character) => character.charCodeAt(0));

/** @param {Uint8Array} bytes */
const encode = (bytes) => btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''));

const key = () => crypto.subtle.importKey('raw', decode(session.draftKey), cipher, false, ['encrypt', 'decrypt']);

/** True if this user has an unsaved edit. */
export const hasDraft = () => latest !== null || sessionStorage.getItem(slot()) !== null;

// The storage does not outlast the tab.
addEventListener('beforeunload', (event) => !hasEnded && guest && hasDraft() && event.preventDefault());

/** @param {Draft | null} draft Null if nothing is unsaved. */
export function saveDraft(draft) {
  latest = draft;
  beforeEnd(async () => {
    if (latest !== draft) {
      return;
    }
    if (!draft) {
      sessionStorage.removeItem(slot());
      return;
    }
    const iv = crypto.getRandomValues(new Uint8Array(nonceBytes));
    const plain = new TextEncoder().encode(JSON.stringify(draft));
    const sealed = await crypto.subtle.encrypt({ name: cipher, iv }, await key(), plain);
    sessionStorage.setItem(slot(), `${encode(iv)} ${encode(new Uint8Array(sealed))}`);
  });
}

/** @returns {Promise<Draft | null>} Null also for the edit of an earlier token with the same name. */
export async function loadDraft() {
  const [iv, sealed] = sessionStorage.getItem(slot())?.split(' ').map(decode) ?? [];
  const plain = sealed && (await crypto.subtle.decrypt({ name: cipher, iv }, await key(), sealed).catch(() => null));
  return plain ? JSON.parse(new TextDecoder().decode(plain)) : null;
}

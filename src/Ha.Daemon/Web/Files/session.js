// A document belongs to one session. When that ends, the document is emptied and loaded again, so that no screen,
// variable or pending request can pass from one user to the next.

/** The other tabs of this browser, which share the cookie. */
const tabs = new BroadcastChannel('session');
const signOutTimeoutMs = 3000;

/** @type {{ tag: string, draftKey: string } | null} */
export let session = null;

/** True once this document must show nothing more. */
export let hasEnded = false;

/** True if this tab's previous document ended because the daemon no longer accepted its session. */
export const wasRejected = sessionStorage.getItem('rejected') !== null;

/** @type {Promise<unknown>} */
let saving = Promise.resolve();

sessionStorage.removeItem('rejected');
tabs.addEventListener('message', () => end());

// The back-forward cache would show the document again as it was, to whoever presses Back.
addEventListener('pagehide', empty);
addEventListener('pageshow', (event) => event.persisted && location.reload());

/**
 * Sends a request in the name of this document's session.
 * @param {string} path
 * @param {RequestInit} options
 * @returns {Promise<{ answer: Response, reply: any }>} Rejected if the daemon's answer does not arrive whole.
 */
export async function send(path, options = {}) {
  const headers = { 'X-Ha-Page': '1', ...(session && { 'X-Ha-Session': session.tag }) };
  try {
    const answer = await fetch(path, { ...options, headers, cache: 'no-store' });
    return { answer, reply: answer.status === 204 ? null : await answer.json() };
  } catch (cause) {
    throw new Error('The ha daemon is not responding.', { cause });
  }
}

/**
 * Binds this document to the browser's session.
 * @returns {Promise<string>} Empty on success, and otherwise how to get access.
 */
export async function resume() {
  const { answer, reply } = await send('/session');
  if (answer.status === 401) {
    return reply.text;
  }
  if (!answer.ok) {
    throw new Error(reply.text);
  }
  const tag = answer.headers.get('X-Ha-Session') ?? '';
  if (tag === localStorage.getItem('signed out')) {
    await send('/session', { method: 'DELETE' });
    return resume();
  }
  session = { tag, draftKey: answer.headers.get('X-Ha-Draft-Key') ?? '' };
  return '';
}

/**
 * Starts a session. Throws the reason if the daemon refuses.
 * @param {string} credential
 */
export async function signIn(credential) {
  const { answer, reply } = await send('/session', { method: 'POST', body: credential });
  if (!answer.ok) {
    throw new Error(reply.text);
  }
  tabs.postMessage('signed in');
}

/** Ends the session. If the daemon is unreachable now, `resume` ends it when the page is next opened. */
export async function signOut() {
  empty();
  localStorage.setItem('signed out', session?.tag ?? '');
  await send('/session', { method: 'DELETE', signal: AbortSignal.timeout(signOutTimeoutMs) }).catch(() => {});
  tabs.postMessage('signed out');
  await reload();
}

/** Ends this document. The next one shows the browser's current session, or the sign-in form. */
export function end({ isRejected = false } = {}) {
  if (!hasEnded) {
    empty();
    if (isRejected) {
      sessionStorage.setItem('rejected', '');
    }
    reload();
  }
}

/**
 * Runs work after the work that was given earlier, and before the document is loaded again.
 * @param {() => Promise<void>} work
 */
export function beforeEnd(work) {
  saving = saving.then(work).catch(console.warn);
}

function empty() {
  hasEnded = true;
  document.body.replaceChildren();
  document.title = 'HaCluster';
}

async function reload() {
  await saving;
  location.reload();
}

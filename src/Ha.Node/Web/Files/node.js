// Talks to the node that served the page, by the same interface as the command line.

const shortest = 300;
const longest = 5000;
const probeIntervalMs = 5000;

const listeners = new Set();
const troubles = new Set();

/** What the node said last; null before its first answer. */
export let status = null;

/** When that was, in milliseconds. */
export let heardAt = 0;

/** Who the reader is, and what he may: { name, role }. */
export let guest = null;

/** A refusal of the node, in its own words. */
export class Refusal extends Error {
  constructor(code, text, reply) {
    super(text);
    Object.assign(this, { code, reply });
  }
}

/** Asks the node. Answers with its reply; throws a Refusal, or a TypeError where nobody answers. */
export async function ask(path, { method = 'GET', body, signal } = {}) {
  const answer = await fetch(path, { method, body, signal, headers: { 'X-Ha-Page': '1' }, cache: 'no-store' });
  if (answer.status === 204) {
    return null;
  }
  const reply = await answer.json();
  if (answer.status === 401) {
    guest = null;
    dispatchEvent(new CustomEvent('stranger', { detail: reply.text }));
  }
  if (!answer.ok) {
    throw new Refusal(answer.status, reply.text ?? 'The ha daemon refused the request.', reply);
  }
  return reply;
}

/** Learns who the reader is. */
export async function greet() {
  guest = await ask('/v1/access');
  return guest;
}

/** Calls back with every new status, and at once with the one that is there. Gives what ends that. */
export function follow(listener) {
  listeners.add(listener);
  if (status) {
    listener(status);
  }
  return () => listeners.delete(listener);
}

/** Calls back with why the node does not answer, and with '' when it does again. */
export const complain = listener => troubles.add(listener);

const shown = () => new Promise(resolve => {
  if (!document.hidden) {
    resolve();
  } else {
    document.addEventListener('visibilitychange', resolve, { once: true });
  }
});

const pause = length => new Promise(resolve => setTimeout(resolve, length));

// A host that loses power closes no connection, so a long poll alone would wait for minutes.
async function poll(path) {
  const end = new AbortController();
  const probes = setInterval(() => ask('/v1/access', { signal: AbortSignal.timeout(probeIntervalMs) })
    .catch(error => error instanceof Refusal || end.abort()), probeIntervalMs);
  try {
    return await ask(path, { signal: end.signal });
  } finally {
    clearInterval(probes);
  }
}

/** Keeps the status new, for as long as the reader is signed in. A page that nobody sees asks for nothing. */
export async function live() {
  let wait = shortest;
  while (guest) {
    await shown();
    try {
      // After a failure, an immediate answer shows that the node is back.
      const token = status && wait === shortest ? `?after=${encodeURIComponent(status.token)}` : '';
      const next = await poll(`/v1/status${token}`);
      const isNew = next.token !== status?.token || heardAt === 0;
      [status, heardAt, wait] = [next, Date.now(), shortest];
      troubles.forEach(tell => tell(''));
      if (isNew) {
        listeners.forEach(tell => tell(status));
      }
    } catch (error) {
      if (!guest) {
        return;
      }
      troubles.forEach(tell => tell(error instanceof Refusal ? error.message : 'The ha daemon is not responding'));
      wait = Math.min(longest, wait * 2);
    }
    await pause(wait);
  }
}

// Talks to the node that served the page, by the same interface as the command line.

import { end, hasEnded, send } from './session.js';

const shortest = 300;
const longest = 5000;
const probeIntervalMs = 5000;
const readTimeoutMs = 60_000;

// A timer that is this late shows that the device or the tab was asleep.
const sleepMs = 5000;

const listeners = new Set();
const troubles = new Set();

/** What the node said last; null before its first answer. */
export let status = null;

/** When that was, in milliseconds. */
export let heardAt = 0;

/** Why the status may be out of date; '' while it is current. */
export let doubt = '';

/** Who the reader is, and what he may: { name, role }. */
export let guest = null;

/** A refusal of the node, in its own words. */
export class Refusal extends Error {
  constructor(code, text, reply) {
    super(text);
    Object.assign(this, { code, reply });
  }
}

/** Asks the node. Answers with its reply; throws a Refusal, or an Error where nobody answers. */
export async function ask(path, { method = 'GET', body, signal } = {}) {
  signal ??= method === 'GET' ? AbortSignal.timeout(readTimeoutMs) : null;
  const { answer, reply } = await send(path, { method, body, signal });
  if (answer.status === 401) {
    end({ isRejected: true });
  }
  if (!answer.ok) {
    throw new Refusal(answer.status, reply.text ?? 'The ha daemon refused the request.', reply);
  }
  return reply;
}

/** Wraps a refresh, so that answers cannot overtake each other. Calls during a run cause one more run. */
export function oneAtATime(work) {
  let [running, next] = [Promise.resolve(), null];
  const run = () => { next = null; return work(); };
  return () => {
    next ??= running.then(run, run);
    running = next;
    return next;
  };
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

/** Calls back whenever the doubt changes, or is confirmed. */
export const complain = listener => troubles.add(listener);

function setDoubt(text) {
  doubt = text;
  if (!hasEnded) {
    troubles.forEach(tell => tell(text));
  }
}

const shown = () => new Promise(resolve => {
  if (!document.hidden) {
    resolve();
  } else {
    document.addEventListener('visibilitychange', resolve, { once: true });
  }
});

const pause = length => new Promise(resolve => setTimeout(resolve, length));

const woken = Symbol('woken');
let poll = new AbortController();

// A host that loses power closes no connection, so a long poll alone would wait for minutes.
async function probe() {
  const watched = poll;
  try {
    const { name, role } = await ask('/v1/access', { signal: AbortSignal.timeout(probeIntervalMs) });
    if (name !== guest.name || role !== guest.role) {
      end();
    }
  } catch (error) {
    if (error.code === 403) {
      end();
    } else if (!(error instanceof Refusal)) {
      watched.abort();
    }
  }
}

// Nothing is known about the time in which the page was hidden or asleep.
function distrust() {
  setDoubt(doubt || 'Updating the status.');
  poll.abort(woken);
}

function watch() {
  let tickedAt = Date.now();
  setInterval(() => {
    if (Date.now() - tickedAt > sleepMs) {
      distrust();
    }
    tickedAt = Date.now();
  }, 1000);
  setInterval(() => document.hidden || hasEnded || probe(), probeIntervalMs);
  document.addEventListener('visibilitychange', distrust);
}

// Some conditions begin with the mere passing of time, under the same token.
const contentOf = one => JSON.stringify(one, (key, value) => (key === 'sinceSeconds' ? undefined : value));

/** Keeps the status new, for as long as the reader is signed in. A page that nobody sees asks for nothing. */
export async function live() {
  watch();
  let wait = shortest;
  while (!hasEnded) {
    await shown();
    poll = new AbortController();
    try {
      // After a doubt, an immediate answer shows that the node is back.
      const token = status && !doubt ? `?after=${encodeURIComponent(status.token)}` : '';
      const next = await ask(`/v1/status${token}`, { signal: poll.signal });
      const isNew = doubt !== '' || next.token !== status?.token || contentOf(next) !== contentOf(status);
      [status, heardAt, wait] = [next, Date.now(), shortest];
      setDoubt('');
      if (isNew && !hasEnded) {
        listeners.forEach(tell => tell(status));
      }
    } catch (error) {
      if (poll.signal.reason === woken) {
        continue;
      }
      setDoubt(error.message);
      wait = Math.min(longest, wait * 2);
    }
    await pause(wait);
  }
}

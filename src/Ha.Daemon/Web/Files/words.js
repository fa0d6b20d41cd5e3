// What states look like: a word, a picture and a tone for each, so that none is told by its colour alone.

export const verdicts = {
  HEALTHY: { icon: 'check', tone: 'good' },
  DEGRADED: { icon: 'alert', tone: 'warn' },
  DOWN: { icon: 'cross', tone: 'bad' },
  UNKNOWN: { icon: 'what', tone: 'warn' },
};

const ofResources = {
  started: { icon: 'check', tone: 'good' },
  promoted: { icon: 'star', tone: 'good' },
  stopped: { icon: 'ring', tone: 'soft' },
  failed: { icon: 'cross', tone: 'bad' },
  blocked: { icon: 'barred', tone: 'bad' },
  partial: { icon: 'half', tone: 'warn' },
  starting: { icon: 'up', tone: 'move' },
  promoting: { icon: 'up', tone: 'move' },
  stopping: { icon: 'down', tone: 'move' },
  demoting: { icon: 'down', tone: 'move' },
};

const ofNodes = {
  online: { icon: 'check', tone: 'good' },
  drained: { icon: 'pause', tone: 'warn' },
  maintenance: { icon: 'pause', tone: 'warn' },
  pending: { icon: 'up', tone: 'move' },
  stopping: { icon: 'down', tone: 'move' },
  offline: { icon: 'cross', tone: 'bad' },
  unseen: { icon: 'cross', tone: 'bad' },
  unclean: { icon: 'bolt', tone: 'bad' },
};

const ofEvents = {
  config: 'pen',
  fence: 'bolt',
  member: 'people',
  op: 'gear',
  plan: 'up',
  history: 'what',
};

const unknown = { icon: 'what', tone: 'warn' };

/** How a resource looks. One that should run and does not is bad, whatever its state is called. */
export function ofResource(resource) {
  if (resource.down && resource.state !== 'starting' && resource.state !== 'partial') {
    return { icon: resource.state === 'blocked' ? 'barred' : 'cross', tone: 'bad' };
  }
  if (resource.stale && resource.state !== 'failed' && resource.state !== 'blocked') {
    return { icon: 'what', tone: 'soft' };
  }
  const known = ofResources[resource.state] ?? unknown;
  return resource.state === 'stopped' && resource.cause ? { icon: 'cross', tone: 'bad' } : known;
}

/** How a node looks. */
export const ofNode = node => ofNodes[node.state] ?? unknown;

/** How a kind of event looks. */
export const ofEvent = event => (/\bfailed\b|\blost\b/.test(event.text) ? 'cross' : ofEvents[event.kind] ?? 'what');

/** With a capital, and a full stop. */
export const sentence = (text, capital = true) =>
  `${capital ? text.charAt(0).toUpperCase() : text.charAt(0)}${text.slice(1).replace(/\.$/, '')}.`;

/** "3 nodes", "1 node". */
export const count = (number, word) => `${number} ${word}${number === 1 ? '' : 's'}`;

/** "vip, web and 3 more". */
export function list(names, most = 3) {
  const shown = names.length > most + 1 ? [...names.slice(0, most), `${names.length - most} more`] : names;
  return shown.length < 2 ? shown.join('') : `${shown.slice(0, -1).join(', ')} and ${shown.at(-1)}`;
}

/** A length of time in one unit: "12 s", "4 min", "3 h", "9 d". */
export function span(seconds) {
  return seconds < 90 ? `${seconds < 10 && seconds % 1 ? seconds.toFixed(1) : Math.round(seconds)} s`
    : seconds < 5400 ? `${Math.round(seconds / 60)} min`
      : seconds < 129600 ? `${Math.round(seconds / 3600)} h`
        : `${Math.round(seconds / 86400)} d`;
}

const clockForm = new Intl.DateTimeFormat(undefined, {
  hour: '2-digit', minute: '2-digit', second: '2-digit', hour12: false,
});
const fineForm = new Intl.DateTimeFormat(undefined, {
  hour: '2-digit', minute: '2-digit', second: '2-digit', fractionalSecondDigits: 1, hour12: false,
});
const dayForm = new Intl.DateTimeFormat(undefined, { weekday: 'short', day: 'numeric', month: 'short' });

/** The time of day where the reader sits; with a tenth of a second where things follow one another closely. */
export const clock = (at, isFine = false) => (isFine ? fineForm : clockForm).format(new Date(at));

/** The day, and nothing for today. */
export function day(at) {
  const text = dayForm.format(new Date(at));
  return text === dayForm.format(new Date()) ? '' : text;
}

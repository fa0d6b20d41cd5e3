// What happened, newest first; what happened together stands together, and can be played again.

import { fill, h, icon } from './dom.js';
import { timelines } from './incidents.js';
import { ask, oneAtATime } from './node.js';
import { clock, count, day, ofEvent, span } from './words.js';
import { Replay } from './replay.js';

// Events with less quiet between them belong together, in milliseconds; what begins something new needs less before it.
const quiet = 45_000;
const breath = 3_000;
const mostShown = 60;

const periods = [['3600000', 'last hour'], ['86400000', 'last day'], ['604800000', 'last week'], ['2592000000', 'last month']];
const period = h('select', { id: 'period' }, periods.map(([value, name]) => h('option', { value }, name)));
const search = h('input', { type: 'search', id: 'find', placeholder: 'text, name or user', autocomplete: 'off', spellcheck: 'false' });
const stories = h('div', { class: 'stories' });
const replay = new Replay();
export const screen = h('div', { class: 'screen' },
  h('div', { class: 'bar' }, h('h1', {}, 'Events'),
    h('label', { class: 'search' }, h('span', {}, 'Find'), search), h('label', {}, h('span', {}, 'Period'), period)),
  replay.element, stories);

let events = [];
let incidents = [];
let trouble = '';
let last = 0;
let shown = mostShown;
let readPeriod = '';
let failure = '';

period.value = '86400000';
period.addEventListener('change', () => update());
search.addEventListener('input', show);

/** Reads the events that are new, or all of another period. */
export const update = oneAtATime(read);

/** The screen. A place of two moments plays what was between them. */
export async function open([from, to]) {
  await update();
  if (from && to) {
    replay.open(events.filter(item => Date.parse(item.at) >= Number(from) && Date.parse(item.at) <= Number(to)));
  } else {
    replay.close();
  }
}

async function read() {
  const [since, isNew, hadFailed] = [period.value, period.value !== readPeriod, failure !== ''];
  try {
    const reply = await ask(isNew ? `/v1/events?sinceMs=${since}` : `/v1/events?after=${last}`);
    // Older releases recorded membership events in another wording.
    const arrived = reply.events.filter(item => !item.text.startsWith('Membership unchanged: ')).map(item =>
      ({ ...item, text: item.text.replace(/^epoch \d+: (.*); coordinator (\S+)$/, 'Membership changed: $1 (coordinator $2)') }));
    if (isNew || arrived.some(item => item.code)) {
      incidents = (await ask(`/v1/events?incidents=true&sinceMs=${since}`)).incidents ?? [];
    }
    events = isNew ? arrived : [...events, ...arrived];
    [trouble, last, readPeriod, failure] = [reply.trouble ?? '', Math.max(last, reply.last), since, ''];
    if (isNew || hadFailed || reply.events.length > 0) {
      show();
    }
  } catch (error) {
    failure = error.message;
    show();
  }
}

const isLoss = item => item.code === 'node-lost' || item.code === 'node-unreachable';

// What somebody wanted, a service that died, or a node that was lost; the epoch without it is told just before.
const isCause = (item, next) => item.kind === 'config' || isLoss(item) || item.code === 'operation-failed'
  || (item.kind === 'member' && next?.at === item.at && isLoss(next));

/** Puts events together that came shortly after one another: newest first. */
export function together(all) {
  const found = [];
  for (const [index, item] of all.entries()) {
    const at = Date.parse(item.at);
    const story = found.at(-1);
    if (story && at - story.to < (isCause(item, all[index + 1]) ? breath : quiet)) {
      story.events.push(item);
      story.to = Math.max(story.to, at);
    } else {
      found.push({ from: at, to: at, events: [item] });
    }
  }
  return found.reverse();
}

// What tells most about the rest: the loss of a node, then a failure, then what somebody wanted.
function headline(story) {
  const ranks = [
    item => isLoss(item) || item.code === 'node-left', item => item.kind === 'fence',
    item => item.code === 'operation-failed', item => item.kind === 'config', item => item.kind === 'member', () => true,
  ];
  return ranks.map(rank => story.events.find(rank)).find(Boolean);
}

function show() {
  const text = search.value.trim().toLowerCase();
  const wanted = events.filter(item =>
    !text || `${item.text} ${item.kind} ${item.node} ${item.resource} ${item.who}`.toLowerCase().includes(text));
  const all = together(wanted);
  fill(stories,
    failure && h('p', { class: 'well bad' }, `New events may be missing. ${failure}`),
    trouble && h('p', { class: 'well warn' }, `Older events may be missing: ${trouble}`),
    all.length === 0 && !failure && h('p', { class: 'well' }, text ? `No event in this period matches "${text}".`
      : `No events in the ${period.selectedOptions[0].textContent}.`),
    !text && timelines(incidents),
    all.slice(0, shown).map(story),
    all.length > shown && h('button', {
      class: 'link', type: 'button', onclick: () => { shown += mostShown; show(); },
    }, `Show more (${count(all.length - shown, 'older group')})`));
}

// What was planned and then done is one thing for whoever reads it.
function told(all) {
  const beginnings = new Set(all.filter(item => item.kind === 'op')
    .flatMap(({ text }) => [...text.matchAll(/ /g)].map(space => text.slice(0, space.index))));
  return all.filter(item => item.kind !== 'plan' || !beginnings.has(item.text));
}

// A failing fence device repeats the same events until it works. Each is shown once, with its count.
function withoutRetries(all) {
  const first = new Map();
  return all.flatMap(item => {
    const isAttempt = item.kind === 'fence' && !['node-fenced', 'node-confirmed-off'].includes(item.code);
    if (isAttempt && first.has(item.text)) {
      const known = first.get(item.text);
      known.cause = `(${++known.times} times, last at ${clock(item.at)})`;
      return [];
    }
    return isAttempt ? first.set(item.text, { ...item, times: 1 }).get(item.text) : item;
  });
}

function story(one, index) {
  const first = headline(one);
  const all = told(one.events);
  const length = (one.to - one.from) / 1000;
  const lines = h('ol', { class: 'events' }, withoutRetries(all).map(line));
  const when = [day(one.from), clock(one.from)].filter(Boolean).join(' ');
  return h('details', { class: 'happened', open: index === 0 || one.events.length === 1 },
    h('summary', { 'data-key': `story ${one.from}` }, icon(ofEvent(first)), h('time', { datetime: first.at }, when),
      h('b', {}, first.text),
      one.events.length > 1 && h('span', { class: 'soft' }, `${all.length} events${length >= 1 ? ` in ${span(length)}` : ''}`)),
    one.events.length > 1 && h('a', { class: 'again', href: `#events/${one.from}/${one.to}` }, icon('play'), 'Replay'),
    lines);
}

function line(item) {
  return h('li', {}, h('time', { datetime: item.at, title: item.at }, clock(item.at, true)), icon(ofEvent(item)),
    h('span', {}, item.text, item.cause && h('span', { class: 'soft' }, ` ${item.cause}`)));
}

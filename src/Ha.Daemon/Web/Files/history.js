// The history screen: fencing, and configuration revisions with their differences and rollback.

import { code } from './command.js';
import { fill, h, icon } from './dom.js';
import { review } from './findings.js';
import { ask, oneAtATime, status } from './node.js';
import { plan } from './outcome.js';
import { failure, Result } from './result.js';
import { clock, day, span } from './words.js';

const fencingStates = {
  succeeded: { icon: 'check', tone: 'good' },
  failed: { icon: 'cross', tone: 'bad' },
  pending: { icon: 'up', tone: 'move' },
};
const firstShown = 10;

const fencing = h('div', {});
const revisions = h('div', {});
export const screen = h(
  'div',
  { class: 'screen' },
  h('h1', {}, 'History'),
  h('section', { 'aria-labelledby': 'fencing' }, h('h2', { id: 'fencing' }, 'Fencing'), fencing),
  h('section', { 'aria-labelledby': 'revisions' }, h('h2', { id: 'revisions' }, 'Configuration revisions'), revisions),
);

// Revisions never change, so their elements are kept. An open preview then survives a new status.
const revisionElements = new Map();
let listedRevision = null;
let showsAllFencing = false;
const previews = [];

/** Reads what has changed. */
export const update = oneAtATime(() =>
  Promise.all([showFencing(), listedRevision !== status?.revision && showRevisions()]),
);

/** Prepares the screen. */
export function open() {
  for (const preview of previews) {
    preview.clear();
  }
  return update();
}

const time = (at) => h('time', { datetime: at }, [day(at), clock(at)].filter(Boolean).join(' '));

async function showFencing() {
  try {
    const records = (await ask('/v1/fencing')).records.reverse();
    const shown = showsAllFencing ? records : records.slice(0, firstShown);
    const showAll = () => {
      showsAllFencing = true;
      update();
    };
    fill(
      fencing,
      records.length === 0 && h('p', { class: 'soft' }, 'No node has been fenced.'),
      h('ol', { class: 'fencings' }, shown.map(fencingRecord)),
      shown.length < records.length &&
        h('button', { class: 'link', type: 'button', onclick: showAll }, `Show all ${records.length}`),
    );
  } catch (error) {
    fill(fencing, failure(error));
  }
}

function fencingRecord(record) {
  const style = fencingStates[record.state] ?? { icon: 'what', tone: 'soft' };
  const facts = [
    record.reason && `Reason: ${record.reason}`,
    record.origin && `Requested by ${record.origin}`,
    record.by && `Executed on ${record.by}`,
    record.device && `Device ${record.device}`,
    record.seconds > 0 && `Took ${span(record.seconds)}`,
  ];
  return h(
    'li',
    { class: `tone-${style.tone}` },
    h('p', {}, icon(style.icon), h('b', {}, `Fencing of ${record.node} (${record.action}): ${record.state}`), time(record.at)),
    record.error && h('p', {}, record.error),
    h('small', {}, facts.filter(Boolean).join(' · ')),
  );
}

async function showRevisions() {
  try {
    const reply = await ask('/v1/revisions');
    listedRevision = reply.current;
    fill(
      revisions,
      reply.trouble && h('p', { class: 'well warn' }, `Older revisions may be missing: ${reply.trouble}`),
      reply.revisions.length === 0 && h('p', { class: 'soft' }, 'No configuration has been applied.'),
      reply.revisions.reverse().map((revision) => revisionElement(revision, reply.current)),
    );
  } catch (error) {
    fill(revisions, failure(error));
  }
}

function revisionElement(revision, current) {
  if (!revisionElements.has(revision.revision)) {
    revisionElements.set(revision.revision, createRevision(revision));
  }
  const element = revisionElements.get(revision.revision);
  element.querySelector('.current').hidden = revision.revision !== current;
  element.querySelector('.rollback').hidden = revision.revision === current;
  return element;
}

function createRevision({ revision, at, who, from, why }) {
  const changes = h('div', {});
  const preview = new Result('tried');
  previews.push(preview);
  const author = [who && `by ${who}`, from && `on ${from}`].filter(Boolean).join(' ');
  const element = h(
    'details',
    { class: 'happened revision' },
    h(
      'summary',
      { 'data-key': `revision ${revision}` },
      icon('fold'),
      time(at),
      h('b', {}, `Revision ${revision}`, h('span', { class: 'current' }, ' (current)'), why && `: ${why}`),
      h('span', { class: 'soft' }, author),
    ),
    changes,
    h(
      'button',
      { class: 'rollback', type: 'button', onclick: () => previewRollback(revision, preview) },
      `Preview rollback to revision ${revision}`,
    ),
    preview.element,
  );
  element.addEventListener('toggle', () => element.open && showChanges(revision, changes));
  return element;
}

async function showChanges(revision, target) {
  try {
    fill(target, plan(await ask(`/v1/revisions/${revision}/changes`)));
  } catch (error) {
    fill(target, failure(error));
  }
}

function previewRollback(revision, result) {
  // The rollback is refused if the configuration changes after this preview.
  const path = `/v1/revisions/${revision}/rollback?expectRevision=${listedRevision}`;
  const submit = (consents) => result.submit(() => ask(path + consents, { method: 'POST' }));
  result.preview(async () => {
    const reply = await ask(`${path}&dryRun=true`, { method: 'POST' });
    return [code(`ha rollback ${revision}`), plan(reply), ...review(reply, `Roll back to revision ${revision}`, submit)];
  });
}

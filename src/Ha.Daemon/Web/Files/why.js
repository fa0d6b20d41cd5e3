// Why something is as it is: what `ha why` says, beside the picture.

import { fill, h } from './dom.js';
import { ask, follow, oneAtATime } from './node.js';
import { help } from './command.js';
import { actions, details } from './details.js';
import { forgetLogs } from './logs.js';
import { Repeats } from './repeats.js';

const dialog = document.querySelector('dialog.why');
const inside = dialog.querySelector('.inside');
const refresh = oneAtATime(look);
let asked = null;

dialog.addEventListener('click', event => {
  if (event.target === dialog || event.target.closest('a')) {
    dialog.close();
  }
});
addEventListener('hashchange', () => dialog.close());

/** Opens the answer for a resource or a node; at a moment of the past where one is given, in milliseconds. */
export function why(name, atMs) {
  if (!asked) {
    // What is open is kept true while the cluster goes on.
    follow(() => dialog.open && !asked.atMs && refresh());
  }
  asked = { name, atMs };
  forgetLogs();
  fill(inside, heading(name), h('p', { class: 'soft' }, 'Loading ...'));
  if (!dialog.open) {
    dialog.showModal();
  }
  refresh();
}

const heading = name => h('header', {},
  h('h2', { id: 'why-title' }, name),
  h('button', { class: 'close', type: 'button', 'data-key': 'close', onclick: () => dialog.close() }, 'Close'));

async function look() {
  const { name, atMs } = asked;
  const loading = atMs ? [] : details(name);
  let parts;
  try {
    parts = answer(await ask(`/v1/why/${encodeURIComponent(name)}${atMs ? `?atMs=${atMs}` : ''}`),
      !atMs && actions(name), await loading);
  } catch (error) {
    parts = [h('p', { class: 'well bad' }, error.message)];
  }
  if (asked.name === name && asked.atMs === atMs) {
    fill(inside, heading(name), parts);
  }
}

function answer(reply, buttons, facts) {
  const causes = new Map();
  for (const cause of reply.causes.filter(one => one.text && !reply.answer.includes(one.text))) {
    causes.set(cause.text, [...causes.get(cause.text) ?? [], cause]);
  }
  const repeats = new Repeats();
  return [
    h('p', { class: 'answer' }, repeats.show(reply.answer)),
    reply.next.length > 0 && [h('h3', {}, 'What to do'), h('ul', { class: 'plain' }, reply.next.map(next =>
      h('li', {}, help(next))))],
    buttons,
    causes.size > 0 && h('ul', { class: 'causes' }, [...causes].map(([text, all]) => h('li', {},
      h('b', {}, repeats.show(text)),
      h('span', { class: 'soft' }, [...new Set([...all.map(cause => cause.node), ...all.map(cause => cause.source)])].filter(Boolean).join(' · '))))),
    steps(reply.steps ?? []),
    facts,
    scores(reply.scores, repeats),
    reply.history.length > 0 && [h('h3', {}, 'Recent events'), h('ol', { class: 'story' },
      withoutRepeats(reply.history).map(line => h('li', {}, repeats.shorten(line))))],
  ].flat();
}

// Each line starts with a time. A planned operation is left out if its result follows.
function withoutRepeats(lines) {
  const texts = lines.map(line => line.slice(line.indexOf(' ') + 1));
  return [...new Set(lines.filter((_, at) => !texts.slice(at + 1).some(later => later.startsWith(`${texts[at]} `))))];
}

function steps(all) {
  const shown = all.filter(step => !(step.task === 'monitor' && step.intervalMs > 0));
  return shown.length === 0 ? null : [h('h3', {}, 'Planned actions'), h('ol', { class: 'story' }, shown.map(step =>
    h('li', {}, `${step.task} ${step.resource || step.node}${step.resource && step.node ? ` on ${step.node}` : ''}`,
      step.number === 0 && ' (blocked)',
      step.why && h('span', { class: 'soft' }, ` ${step.why}`),
      step.waitsFor.map(cause => h('span', { class: 'soft' }, ` Waiting: ${cause.text}`)))))];
}

// A row for each thing that counts, a column for each node, as in the command line.
function scores(all, repeats) {
  if (all.length === 0) {
    return null;
  }
  const key = part => `${part.code}\n${part.text}\n${part.source}`;
  const rows = new Map(all.flatMap(score => score.parts.map(part => [key(part), part])));
  return [h('h3', {}, 'Placement scores'),
    h('div', { class: 'wide', tabindex: '0', role: 'region', 'aria-label': 'Scores by node' }, h('table', {},
      h('thead', {}, h('tr', {}, h('th', { scope: 'col' }, 'Reason'),
        all.map(score => h('th', { scope: 'col', class: 'n' }, score.node)))),
      h('tbody', {}, [...rows].map(([id, row]) => h('tr', {},
        h('th', { scope: 'row' }, repeats.shorten(row.text || row.code), row.source && h('small', {}, row.source)),
        all.map(score => h('td', { class: 'n' }, score.parts.find(part => key(part) === id)?.score.replace('-INFINITY', '−∞') ?? '·'))))),
      h('tfoot', {}, h('tr', {}, h('th', { scope: 'row' }, 'Total'),
        all.map(score => h('td', { class: 'n' }, score.total.replace('-INFINITY', '−∞')))))))];
}

// What faults would do to this cluster: the report of `ha rehearse`, about the configuration that is current.

import { fill, h, icon } from './dom.js';
import { ask, oneAtATime, status } from './node.js';
import { count, list, sentence, span } from './words.js';
import * as loss from './loss.js';
import { lacks } from './outcome.js';

const interval = 1500;
const report = h('div', {});
const begin = h('p', { class: 'do' });
export const screen = h('div', { class: 'screen' },
  h('h1', {}, 'Simulate failures'),
  h('p', { class: 'lead' }, 'The real cluster is not affected.'), loss.element, h('h2', {}, 'Random failures'),
  h('p', {}, 'Run hundreds of simulated failures, as "ha rehearse" does. Each starts from the present placement and drains.'),
  begin, report);

let timer = 0;
let shownToken = null;

/** Reads the state of the simulation. */
export const update = oneAtATime(look);

/** The screen. */
export const open = update;

async function look() {
  clearTimeout(timer);
  if (shownToken !== status?.token) {
    shownToken = status?.token;
    loss.update();
  }
  try {
    show(await ask('/v1/rehearsal'));
  } catch (error) {
    fill(report, h('p', { class: 'well bad' }, icon('cross'), error.message));
  }
}

async function start() {
  try {
    show(await ask('/v1/rehearsal?runs=300', { method: 'POST' }));
  } catch (error) {
    fill(report, h('p', { class: 'well bad' }, icon('cross'), error.message));
  }
}

function show(state) {
  if (state.running) {
    clearTimeout(timer);
    timer = setTimeout(update, interval);
    fill(begin);
    fill(report, h('p', { class: 'well', role: 'status' }, icon('gear'), 'The simulation is running at low priority. It takes about a minute.'));
    return;
  }
  fill(begin, lacks('operator')
    ?? h('button', { type: 'button', class: 'main', 'data-key': 'begin', onclick: start }, state.report ? 'Run the simulation again' : 'Run the simulation'));
  fill(report, state.trouble && h('p', { class: 'well bad' }, icon('cross'), state.trouble),
    state.report && status && state.revision !== status.revision && h('p', { class: 'well warn' }, icon('alert'),
      `This report is about revision ${state.revision}, but the cluster now has revision ${status.revision}.`),
    state.report && found(state.report, state.revision));
}

function found(reply, revision) {
  return [
    h('p', { class: 'facts' }, `Revision ${revision} · ${count(reply.nodes.length, 'node')} · ${count(reply.runs, 'run')} · `
      + `${reply.simulatedHours.toFixed(1)} simulated hours`),
    reply.problems.length > 0
      ? h('p', { class: 'well bad' }, icon('cross'), 'The simulation violated a safety rule. This is a bug in ha. Please report it.')
      : h('p', { class: 'well good' }, icon('check'), 'No resource ran on two nodes at once.'),
    reply.neverRan.length > 0 && h('p', { class: 'well bad' }, icon('cross'), `${list(reply.neverRan)} did not start, even before the first failure.`),
    h('h2', {}, 'Configuration risks'),
    reply.advice.length === 0 ? h('p', { class: 'well good' }, icon('check'), 'None were found.')
      : h('ol', { class: 'advice' }, reply.advice.map(one => h('li', {}, h('b', {}, sentence(one.text, false)), h('span', {}, sentence(one.remedy))))),
    h('h2', {}, 'Outage by fault'), bars(reply.byFault),
    h('h2', {}, 'Outage by resource'), bars(reply.byResource),
    reply.secondFailures.length > 0 && [h('h2', {}, 'If a second node fails'), second(reply.secondFailures)],
  ].flat();
}

// Many pairs end alike: each end is told once.
function second(pairs) {
  const ends = new Map();
  for (const pair of pairs) {
    const end = pair.down.length === 0 ? '' : `${list(pair.down)} stay down: ${pair.why}`;
    ends.set(end, [...ends.get(end) ?? [], pair]);
  }
  return h('ul', { class: 'plain' }, [...ends].map(([end, all]) => h('li', { class: `well ${end ? 'bad' : 'good'}` },
    icon(end ? 'cross' : 'check'), h('b', {}, end || `All resources recover within ${span(Math.max(...all.map(pair => pair.worst)))}`),
    h('small', {}, ` ${all.map(pair => `${pair.first}, then ${pair.second}`).join(' · ')}`))));
}

// The median dark, the worst light, and in words what they are.
function bars(rows) {
  const most = Math.max(1, ...rows.map(row => row.worst));
  return h('ul', { class: 'bars' }, rows.map(row => {
    const bar = h('span', { class: 'both', 'aria-hidden': 'true' }, h('i', { class: 'worst' }), h('i', { class: 'median' }));
    bar.style.setProperty('--worst', row.worst / most);
    bar.style.setProperty('--median', row.median / most);
    bar.hidden = row.worst === 0;
    return h('li', {}, h('b', {}, row.name), h('span', {}, bar),
      h('span', {}, row.worstSeed < 0 || (row.worst === 0 && row.notRecovered > 0) ? '' : row.worst === 0 ? 'no outage' : `median ${span(row.median)}, worst ${span(row.worst)}`,
        row.notRecovered > 0 && h('span', { class: 'bad' }, ` ${row.notRecovered} of ${row.runs} did not recover`)),
      row.why?.length > 0 && row.notRecovered > 0 && h('small', {}, row.why.slice(0, 3).join('; ')));
  }));
}

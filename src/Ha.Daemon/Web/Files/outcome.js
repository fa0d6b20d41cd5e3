// What would become of a change, and what became of it.

import { h, icon } from './dom.js';
import { guest } from './node.js';

const ranks = ['none', 'viewer', 'operator', 'admin'];

/** What a dry run says, in words. */
export function plan(reply) {
  return [
    reply.changes.length > 0 && h('ul', { class: 'changes' }, reply.changes.map(text => h('li', {}, text))),
    reply.actions.length > 0 && [h('h2', {}, 'Planned actions'),
      h('ol', { class: 'story' }, reply.actions.map(text => text.split(/ {2,}/)).map(([action, reason]) =>
        h('li', {}, action, reason && h('span', { class: 'soft' }, ` (${reason})`))))],
    h('p', {}, reply.summary.replace(/\b1 (stop|start)s/g, '1 $1')),
  ].flat();
}

/** Why somebody may not do it himself; null where he may. */
export const lacks = role => (ranks.indexOf(guest?.role) >= ranks.indexOf(role) ? null
  : h('p', { class: 'well' }, `This action requires the ${role} role, and your role is ${guest?.role}. Ask an ${role} to run it.`));

/** What became of a change. */
export function done(reply) {
  const isDone = reply.outcome === 'ok';
  return h('p', { class: `well ${isDone ? 'good' : 'bad'}`, tabindex: '-1', 'data-key': 'do' },
    icon(isDone ? 'check' : 'cross'), isDone ? 'The change was accepted. ' : `${reply.text} `,
    h('a', { href: '#state' }, 'Show the status'));
}

// What the loss of chosen hosts would do to the cluster as it is now.

import { fill, h, icon } from './dom.js';
import { ask, status } from './node.js';
import { Result } from './result.js';

/** @typedef {{ service: string, outcome: 'stays' | 'moves' | 'down', text: string }} ServiceLoss */

const looks = { stays: ['good', 'check'], moves: ['warn', 'alert'], down: ['bad', 'cross'] };

const hosts = h('p', { class: 'do' });
const result = new Result('tried');
export const element = h(
  'section',
  { 'aria-label': 'Loss of hosts' },
  h('h2', {}, 'Lose hosts'),
  h('p', {}, 'Choose the hosts that fail. The prediction starts from the present state, and assumes that fencing works.'),
  hosts,
  result.element,
);

/** Lists the present nodes, and repeats the prediction. */
export function update() {
  /** @type {string[]} */
  const names = status?.nodes.map((/** @type {{ name: string }} */ node) => node.name) ?? [];
  if (hosts.dataset.shown !== names.join(' ')) {
    hosts.dataset.shown = names.join(' ');
    fill(
      hosts,
      ...names.map((value) => h('label', {}, h('input', { type: 'checkbox', value, onchange: predict }), ` ${value}`)),
    );
  }
  predict();
}

function predict() {
  const nodes = [...hosts.querySelectorAll('input')].filter((box) => box.checked).map((box) => box.value);
  if (nodes.length === 0) {
    result.clear();
    return;
  }
  result.preview(async () => {
    const reply = await ask(`/v1/loss?nodes=${encodeURIComponent(nodes.join(','))}`);
    return [h('ul', { class: 'plain' }, reply.services.map(item))];
  });
}

/** @param {ServiceLoss} service */
function item({ outcome, text }) {
  const [tone, shape] = looks[outcome];
  return h('li', { class: `well ${tone}` }, icon(shape), text);
}

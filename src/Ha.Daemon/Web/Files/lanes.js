// A story as a picture: a lane for each node and resource whose state changed, time from left to right.

import { fill, h, icon } from './dom.js';
import { count, ofNode, ofResource, span } from './words.js';

const mostLanes = 40;
const tickCount = 5;

// The shortest round interval with which the last tick is at or after the last event.
function tickInterval(lengthMs) {
  const least = lengthMs / (tickCount - 1);
  return [100, 200, 500, 1000, 2000, 5000, 10_000, 30_000].find(ms => ms >= least) ?? Math.ceil(least / 60_000) * 60_000;
}

/** The lanes. `choose` is called with the number of the moment that somebody points at. */
export class Lanes {
  #moments = [];
  #places = [];
  #states = [];
  #tickMs = 1;

  constructor(choose) {
    this.ticks = h('div', { class: 'ticks', 'aria-hidden': 'true' });
    this.now = h('i', { class: 'now', 'aria-hidden': 'true' });
    this.list = h('ul', { 'aria-label': 'What changed, over time' });
    this.rest = h('p', { class: 'soft' });
    this.element = h('div', { class: 'lanes' }, this.ticks, this.list, this.now, this.rest);
    this.element.addEventListener('click', event => {
      const box = event.target.closest('.lane')?.getBoundingClientRect();
      if (box) {
        const at = (event.clientX - box.left) / box.width;
        choose(Math.max(0, this.#places.findLastIndex(place => place <= at)));
      }
    });
  }

  /** Begins with these moments, in milliseconds. */
  open(moments) {
    // Time is linear from the first event on. The states before it and after the last event get one tick interval each.
    this.#tickMs = tickInterval(moments.at(-1) - moments[1]);
    this.#moments = moments;
    this.#places = moments.map((ms, index) => (index === 0 ? 0 : (1 + (ms - moments[1]) / this.#tickMs) / (tickCount + 1)));
    this.#states = moments.map(() => null);
    this.#drawTicks();
    fill(this.list);
    fill(this.rest);
    this.at(0);
  }

  /** What was where at one of the moments. */
  know(index, status) {
    if (!this.#states[index]) {
      this.#states[index] = status;
      this.#draw();
    }
  }

  /** Marks a moment. */
  at(index) {
    const next = this.#places[index + 1] ?? 1;
    this.now.style.setProperty('--from', this.#places[index] ?? 0);
    this.now.style.setProperty('--length', next - (this.#places[index] ?? 0));
  }

  #drawTicks() {
    const [unitMs, unit] = this.#tickMs >= 60_000 ? [60_000, 'min'] : [1000, 's'];
    fill(this.ticks, Array.from({ length: tickCount }, (_, index) => {
      const tick = h('span', {}, `${index * this.#tickMs / unitMs} ${unit}`);
      tick.style.setProperty('--from', (index + 1) / (tickCount + 1));
      return tick;
    }));
  }

  #draw() {
    const lanes = new Map();
    this.#states.forEach((status, index) => {
      for (const node of status?.nodes ?? []) {
        this.#add(lanes, `node ${node.name}`, node.name, index, { ...ofNode(node), text: node.state });
      }
      for (const resource of status?.resources ?? []) {
        const text = resource.on.length > 0 && ofResource(resource).tone === 'good'
          ? (resource.promotedOn?.length > 0 ? resource.promotedOn : resource.on).join(', ') : resource.state;
        this.#add(lanes, `resource ${resource.id}`, resource.id, index, { ...ofResource(resource), text });
      }
    });
    const changed = [...lanes.values()].filter(lane => lane.parts.length > 1);
    const still = lanes.size - changed.length;
    fill(this.list, changed.slice(0, mostLanes).map(lane => this.#lane(lane)));
    fill(this.rest, changed.length > mostLanes && `${changed.length - mostLanes} more changed. `,
      still > 0 && `${count(still, 'other')} did not change.`);
  }

  #add(lanes, key, name, index, look) {
    const lane = lanes.get(key) ?? { name, parts: [] };
    lanes.set(key, lane);
    const last = lane.parts.at(-1);
    if (last?.text !== look.text || last.tone !== look.tone) {
      lane.parts.push({ ...look, index });
    }
  }

  #lane({ name, parts }) {
    const since = index => (index === 0 ? 'before' : `after ${span(Math.max(0, this.#moments[index] - this.#moments[1]) / 1000)}`);
    return h('li', {}, h('b', { title: name }, name),
      h('span', { class: 'lane', 'aria-hidden': 'true' }, parts.map((part, number) => {
        const from = this.#places[part.index];
        const block = h('i', { class: `tone-${part.tone}`, title: `${part.text}, ${since(part.index)}` }, icon(part.icon), h('span', {}, part.text));
        block.style.setProperty('--from', from);
        block.style.setProperty('--length', (this.#places[parts[number + 1]?.index] ?? 1) - from);
        return block;
      })),
      h('small', {}, parts.map(part => (part.index === 0 ? part.text : `${part.text} ${since(part.index)}`)).join(' → ')));
  }
}

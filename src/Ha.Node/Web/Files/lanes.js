// A story as a picture: a lane for each node and resource whose state changed, time from left to right.

import { fill, h, icon } from './dom.js';
import { count, ofNode, ofResource, span } from './words.js';

// What lies apart for longer gets more room, but not as much more: a failover is over long before its host is back.
const room = ms => 0.6 + Math.log2(1 + ms / 250);
const mostLanes = 40;
const leastBetweenTicks = 0.14;

/** The lanes. `choose` is called with the number of the moment that somebody points at. */
export class Lanes {
  #moments = [];
  #places = [];
  #states = [];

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
    const ends = [0];
    for (let index = 1; index < moments.length; index++) {
      ends.push(ends.at(-1) + room(moments[index] - moments[index - 1]));
    }
    // The last state has some room, too.
    const all = ends.at(-1) + Math.max(1, ends.at(-1) / 8);
    this.#moments = moments;
    this.#places = ends.map(end => end / all);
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
    let last = -1;
    let said = '';
    fill(this.ticks, this.#moments.map((ms, index) => {
      const place = this.#places[index];
      const text = index > 0 ? span(Math.round((ms - this.#moments[1]) / 100) / 10) : '';
      if (text === said || place - last < leastBetweenTicks || place > 1 - leastBetweenTicks / 2) {
        return null;
      }
      [last, said] = [place, text];
      const tick = h('span', {}, text);
      tick.style.setProperty('--from', place);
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
      still > 0 && `${count(still, 'other')} stayed as ${still === 1 ? 'it was' : 'they were'}.`);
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
      h('span', { class: 'quiet' }, `: ${parts.map(part => `${since(part.index)} ${part.text}`).join(', ')}`),
      h('span', { class: 'lane', 'aria-hidden': 'true' }, parts.map((part, number) => {
        const from = this.#places[part.index];
        const block = h('i', { class: `tone-${part.tone}`, title: `${part.text}, ${since(part.index)}` }, icon(part.icon), h('span', {}, part.text));
        block.style.setProperty('--from', from);
        block.style.setProperty('--length', (this.#places[parts[number + 1]?.index] ?? 1) - from);
        return block;
      })));
  }
}

// Plays again what happened: for each step, what was where then.

import { fill, h, icon, write } from './dom.js';
import { ask } from './node.js';
import { clock, verdicts } from './words.js';
import { Picture } from './picture.js';
import { why } from './why.js';
import { Lanes } from './lanes.js';

const pace = 900;
const mostSkipped = 5;

// Each state of the past is made by the node from its history.
const mostLooks = 60;

/** A slider over moments, with the picture of each. */
export class Replay {
  #steps = [];
  #states = new Map();
  #timer = 0;
  #at = 0;
  #skipped = 0;

  constructor() {
    this.picture = new Picture(name => why(name, this.#steps[this.#at].ms));
    this.lanes = new Lanes(index => { this.#stop(); this.#go(index); });
    this.slider = h('input', { type: 'range', min: '0', step: '1', id: 'moment', 'aria-label': 'Step' });
    this.player = h('button', { type: 'button', class: 'main' });
    this.when = h('h2', { id: 'then' });
    this.said = h('ul', { class: 'plain then', 'aria-live': 'polite' });
    this.verdict = h('p', { class: 'facts' });
    this.element = h('section', { class: 'replay', hidden: true, 'aria-labelledby': 'then' },
      h('div', { class: 'bar' }, this.when, h('a', { href: '#events' }, 'Close')),
      h('div', { class: 'player' }, this.player, this.slider), this.lanes.element, this.said, this.verdict, this.picture.element);
    this.slider.addEventListener('input', () => { this.#stop(); this.#go(Number(this.slider.value)); });
    this.player.addEventListener('click', () => (this.#timer ? this.#stop() : this.#play()));
    this.#stop();
  }

  /** Begins with the moment before the first of these events. */
  open(events) {
    const times = new Map();
    for (const item of events) {
      const ms = Date.parse(item.at);
      times.set(ms, [...times.get(ms) ?? [], item]);
    }
    const first = Math.min(...times.keys());
    this.#steps = times.size === 0 ? []
      : [{ ms: first - 2, events: [] }, ...[...times].map(([ms, all]) => ({ ms, events: all }))];
    this.#states.clear();
    this.#skipped = 0;
    this.element.hidden = this.#steps.length === 0;
    this.slider.max = String(this.#steps.length - 1);
    if (this.#steps.length > 0) {
      this.lanes.open(this.#steps.map(step => step.ms));
      this.#go(0);
      this.#look(this.#steps);
      this.element.scrollIntoView({ block: 'nearest' });
    }
  }

  /** Ends it. */
  close() {
    this.#stop();
    this.element.hidden = true;
  }

  // One after the other: the node has other things to do.
  async #look(steps) {
    const apart = Math.max(1, (steps.length - 1) / mostLooks);
    for (let index = 0; index < steps.length && this.#steps === steps && !this.element.hidden; index = Math.max(index + 1, Math.round(index + apart))) {
      const state = await this.#state(steps[index].ms).catch(() => null);
      if (state && this.#steps === steps) {
        this.lanes.know(index, state);
      }
    }
  }

  #stop() {
    clearTimeout(this.#timer);
    this.#timer = 0;
    fill(this.player, icon('play'), 'Play');
  }

  async #play() {
    if (this.#at >= this.#steps.length - 1) {
      await this.#go(0);
    }
    const next = async () => {
      await this.#go(this.#at + 1);
      this.#timer = this.#timer && this.#at < this.#steps.length - 1 ? setTimeout(next, pace) : this.#stop();
    };
    this.#timer = setTimeout(next, pace);
    fill(this.player, icon('pause'), 'Pause');
  }

  async #go(index) {
    this.#at = index;
    const step = this.#steps[index];
    this.slider.value = String(index);
    this.lanes.at(index);
    this.slider.setAttribute('aria-valuetext', clock(step.ms));
    write(this.when, `${clock(step.ms, true)}, step ${index} of ${this.#steps.length - 1}`);
    fill(this.said, step.events.length > 0 ? step.events.map(item => h('li', {}, item.text))
      : h('li', {}, 'The state before the first event.'));
    try {
      const state = await this.#state(step.ms);
      if (this.#at === index) {
        const look = verdicts[state.state] ?? verdicts.UNKNOWN;
        this.verdict.className = `facts tone-${look.tone}`;
        fill(this.verdict, icon(look.icon), h('b', {}, state.state),
          ` · ${state.nodesOnline} of ${state.nodesTotal} nodes · revision ${state.revision}`);
        this.picture.show(state);
        this.lanes.know(index, state);
        // The next one is mostly wanted soon.
        this.#state(this.#steps[index + 1]?.ms).catch(() => {});
      }
    } catch (error) {
      // The history may begin with what happened first here.
      if (error.code === 404 && this.#skipped < mostSkipped && index < this.#steps.length - 1 && this.#at === index) {
        this.#skipped++;
        await this.#go(index + 1);
        return;
      }
      fill(this.verdict, icon('alert'), error.message);
    }
  }

  #state(ms) {
    if (ms === undefined) {
      return Promise.resolve();
    }
    if (!this.#states.has(ms)) {
      // Events are told to the millisecond, and what happened in it belongs to it.
      const asked = ask(`/v1/status?atMs=${ms + 1}`);
      asked.catch(() => this.#states.delete(ms));
      this.#states.set(ms, asked);
    }
    return this.#states.get(ms);
  }
}

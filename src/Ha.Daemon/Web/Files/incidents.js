// Each outage as a timeline, newest first.

import { h, icon } from './dom.js';
import { clock, day, span } from './words.js';

const mostShown = 10;

/** @typedef {{ step: string, at: string, seconds: number, text: string, count: number }} Step */
/** @typedef {{ service: string, seconds?: number, steps: Step[] }} Incident */

/** @param {Incident[]} incidents */
export const timelines = incidents => (incidents.length === 0 ? [] : [
  h('h2', {}, incidents.length > mostShown ? `The last ${mostShown} of ${incidents.length} outages` : 'Outages'),
  ...incidents.slice(-mostShown).reverse().map(timeline),
  h('h2', {}, 'All events'),
]);

/** @param {Incident} incident @param {number} index */
function timeline({ service, seconds, steps }, index) {
  const began = Date.parse(steps[0].at);
  const isOver = seconds !== undefined;
  const bound = steps[0].step === 'last-seen' ? 'up to' : 'at least';
  const longest = Math.max(...steps.map(step => step.seconds), 1);
  return h('details', { class: 'incident', open: index === 0 },
    h('summary', { 'data-key': `incident ${service} ${began}` }, icon(isOver ? 'check' : 'cross'),
      h('time', { datetime: steps[0].at }, [day(began), clock(began)].filter(Boolean).join(' ')),
      h('b', {}, isOver ? `${service} was down for ${bound} ${span(seconds)}` : `${service} went down, and the events show no end`)),
    h('ol', {}, steps.map(step => line(step, longest))));
}

/** @param {Step} step @param {number} longest */
function line(step, longest) {
  const bar = h('i', {});
  bar.style.width = `${(100 * step.seconds) / longest}%`;
  return h('li', { 'data-step': step.step }, h('time', { datetime: step.at }, clock(step.at, true)), h('b', {}, step.step),
    h('span', { class: 'took' }, step.seconds >= 0.05 && `+${span(step.seconds)}`, bar),
    h('span', {}, step.text, step.count > 1 && h('span', { class: 'soft' }, ` (${step.count} times)`)));
}

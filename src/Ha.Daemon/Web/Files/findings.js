// What the daemon's gate has found about a new configuration, and the consent that each finding needs.

import { h, icon } from './dom.js';
import { lacks } from './outcome.js';
import { list } from './words.js';

/** @typedef {{ code: string, consent: string, text: string, names: string[], refuses: boolean }} Finding */

const mostNames = 8;

/** @param {Finding} finding */
export const advice = (finding) => h('p', { class: 'well warn' }, icon('alert'), finding.text);

/** @param {Finding} finding */
const consentText = ({ consent, names, code }) =>
  consent === 'name' ? `Stop and delete ${list(names, mostNames)}` : `I accept this risk (${code})`;

/**
 * Returns the findings of a preview, and the button that submits it once each of them is accepted.
 * @param {{ findings: Finding[], plan: string }} reply
 * @param {string} label
 * @param {(query: string) => unknown} submit Gets the consents as query parameters.
 */
export function review(reply, label, submit) {
  const open = reply.findings.filter((one) => one.refuses);
  const query = new URLSearchParams({
    plan: reply.plan,
    remove: open.flatMap((one) => (one.consent === 'name' ? one.names : [])).join(','),
    accept: open.flatMap((one) => (one.consent === 'name' ? [] : [one.code])).join(','),
  });
  const onclick = () => submit(`&${query}`);
  const button = h('button', { type: 'button', class: 'main', 'data-key': 'do', onclick }, label);
  const boxes = open.map(() => h('input', { type: 'checkbox', onchange: follow }));
  function follow() {
    button.toggleAttribute(
      'disabled',
      boxes.some((box) => !box.matches(':checked')),
    );
  }
  follow();
  const consents = open.map((one, at) => h('label', {}, boxes[at], ` ${consentText(one)}`));
  return [
    ...reply.findings.filter((one) => !one.refuses).map(advice),
    ...open.map((one) => h('p', { class: 'well bad' }, icon('alert'), one.text)),
    lacks('admin') ?? h('p', { class: 'do' }, consents, button),
  ];
}

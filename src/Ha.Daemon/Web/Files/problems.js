// The list of problems: one card for each cause, which also holds its consequences.

import { help, previews } from './command.js';
import { h } from './dom.js';

/** @typedef {{ key: string, subject: string, severity: string, cause?: string, accepted: boolean, text: string, next: string }} Condition */
/** @typedef {{ cause: Condition, consequences: Condition[], isOutage: boolean }} Problem */
/** @typedef {{ conditions: Condition[], nodes: { name: string }[] }} Status */

const maxConsequences = 4;

/**
 * Returns the problems, those with an outage first.
 * @param {Status} status
 * @returns {Problem[]}
 */
export function problemsOf(status) {
  /** @type {Map<string, Condition[]>} */
  const groups = new Map();
  for (const one of [...status.conditions].sort((a, b) => Number(Boolean(a.cause)) - Number(Boolean(b.cause)))) {
    const group = groups.get(one.cause ?? one.key) ?? [];
    group.push(one);
    groups.set(one.cause ?? one.key, group);
  }
  return [...groups.values()]
    .map((all) => ({ cause: all[0], consequences: all.slice(1), isOutage: all.some((one) => one.severity === 'critical') }))
    .sort((a, b) => Number(b.isOutage) - Number(a.isOutage) || Number(a.cause.accepted) - Number(b.cause.accepted));
}

/**
 * @param {Problem} problem
 * @param {Status} status
 * @returns {HTMLElement}
 */
export function problemCard({ cause, consequences, isOutage }, status) {
  const question = status.nodes.some((node) => node.name === cause.subject) ? `ha why ${cause.subject}` : '';
  const tone = cause.accepted ? 'accepted' : 'warn';
  const lines = consequences.slice(0, maxConsequences).map((one) => one.text);
  const more = consequences.length - lines.length;
  return h(
    'li',
    { class: isOutage ? '' : tone },
    h('b', {}, cause.text, cause.accepted && ' (accepted)'),
    help(cause.next || question),
    cause.next ? [] : previews([cause.text, ...lines].join(' ')),
    [...lines, ...(more > 0 ? [`and ${more} more`] : [])].map((text) => h('p', { class: 'consequence' }, text)),
  );
}

// A command that helps: shown as it is typed, and with what can be done about it here.

import { h, icon } from './dom.js';
import { why } from './why.js';

// What the page can try and do by itself; the node says so again for each.
const tried = /^ha (move|start|stop|restart|cleanup|pause|resume|procedures cancel|balancer (drain|undrain)|node (drain|undrain|maintenance|fence|confirm-off))\b/;

/** True for a command that the change screen takes. */
export const canTry = command => tried.test(command) && !/\bNODE\b|--help/.test(command);

/** Where the change screen tries it. */
export const placeOf = command => `#change/${encodeURIComponent(command)}`;

/** A command as text, with a button that copies it. */
export function code(text) {
  const copy = h('button', { class: 'copy', type: 'button', 'aria-label': `Copy: ${text}` }, 'Copy');
  copy.addEventListener('click', async () => {
    try {
      await navigator.clipboard.writeText(text);
      copy.textContent = 'Copied';
    } catch {
      getSelection().selectAllChildren(copy.previousSibling);
      copy.textContent = 'Selected';
    }
    setTimeout(() => { copy.textContent = 'Copy'; }, 1500);
  });
  return h('span', { class: 'command' }, h('code', {}, text), copy);
}

/** What helps, as the node says it: a question, a command, or words. */
export function help(next) {
  const asked = /^ha why ([^ ]+)$/.exec(next);
  if (asked) {
    return h('button', { class: 'link', type: 'button', 'data-key': `why ${asked[1]}`, onclick: () => why(asked[1]) },
      icon('what'), `Why ${asked[1]}?`);
  }
  // A remark stands behind the command, after some room.
  const [command, remark] = next.split(/ {2,}/);
  return /^(ha|journalctl) /.test(command)
    ? h('span', { class: 'help' }, code(command),
      canTry(command) && h('a', { href: placeOf(command), 'data-key': `try ${command}` }, 'Preview'),
      remark && h('span', { class: 'soft' }, remark))
    : h('span', { class: 'help' }, next, previews(next));
}

/** Links to the previews of the commands that a sentence quotes. */
export function previews(text) {
  const quoted = [...text.matchAll(/'(ha [^']+)'/g)].map(match => match[1]).filter(canTry);
  return [...new Set(quoted)].map(command =>
    h('a', { href: placeOf(command), 'data-key': `try ${command}` }, `Preview ${command}`));
}

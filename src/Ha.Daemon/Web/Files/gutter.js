// Line numbers beside a text area, because diagnostics refer to lines.

import { h, write } from './dom.js';

/** Wraps a text area. Call `update` after setting its value from code. */
export function withLineNumbers(textArea) {
  const numbers = h('pre', { 'aria-hidden': 'true' });
  const update = () => {
    write(numbers, Array.from(textArea.value.split('\n').keys(), (index) => index + 1).join('\n'));
    numbers.style.setProperty('translate', `0 ${-textArea.scrollTop}px`);
  };
  textArea.addEventListener('input', update);
  textArea.addEventListener('scroll', update);
  return { element: h('div', { class: 'editor' }, numbers, textArea), update };
}

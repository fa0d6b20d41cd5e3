// Builds the page's elements. Every text becomes text, wherever it comes from: nothing here reads markup.

const drawing = 'http://www.w3.org/2000/svg';

// Each is drawn in a square of 16, and tells its state without its colour.
const shapes = {
  check: 'M3 8.5 6.5 12 13 4.5',
  star: 'M8 2.2 9.8 6l4.2.5-3.1 2.9.8 4.1L8 11.5l-3.7 2 .8-4.1L2 6.5 6.2 6z',
  cross: 'M4 4l8 8M12 4l-8 8',
  ring: 'M8 3a5 5 0 1 0 0 10A5 5 0 1 0 8 3z',
  barred: 'M8 2.5a5.5 5.5 0 1 0 0 11 5.5 5.5 0 1 0 0-11zM4.2 11.8l7.6-7.6',
  up: 'M8 13V3.5M4 7.5l4-4 4 4',
  down: 'M8 3v9.5M4 8.5l4 4 4-4',
  fold: 'M4 6l4 4 4-4',
  half: 'M8 3a5 5 0 1 0 0 10zM8 3a5 5 0 0 1 0 10',
  pause: 'M5.5 3.5v9M10.5 3.5v9',
  what: 'M5.5 6a2.5 2.5 0 1 1 3.6 2.2C8.3 8.7 8 9.2 8 10M8 12.8v.2',
  alert: 'M8 2.5 14.5 13.5h-13zM8 6.5v3.2M8 11.6v.2',
  bolt: 'M9 2 4 9h3.5L7 14l5-7H8.5z',
  pen: 'M3 13l.6-2.8L11 2.8 13.2 5 5.8 12.4z',
  people: 'M8 8a2.5 2.5 0 1 0 0-5 2.5 2.5 0 1 0 0 5zM3 13.5c.5-2.5 2.5-3.5 5-3.5s4.5 1 5 3.5',
  gear: 'M3 5h10M3 8h10M3 11h6',
  play: 'M5 3.5v9l7.5-4.5z',
};

/** Makes an element: h('p', { class: 'lead' }, 'text', other). A property that begins with "on" listens. */
export function h(tag, properties, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(properties ?? {})) {
    if (value === undefined || value === null || value === false) {
      continue;
    }
    if (name.startsWith('on')) {
      element.addEventListener(name.slice(2), value);
    } else if (name === 'value' || name === 'checked') {
      element[name] = value;
    } else {
      element.setAttribute(name, value === true ? '' : value);
    }
  }
  element.append(...children.flat().filter(child => child !== null && child !== undefined && child !== false));
  return element;
}

/** A small picture beside a word; readers of the page hear the word. */
export function icon(name) {
  const svg = document.createElementNS(drawing, 'svg');
  svg.setAttribute('viewBox', '0 0 16 16');
  svg.setAttribute('class', `icon icon-${name}`);
  svg.setAttribute('aria-hidden', 'true');
  const path = document.createElementNS(drawing, 'path');
  path.setAttribute('d', shapes[name]);
  svg.append(path);
  return svg;
}

/** Replaces what is in an element. Keeps the focus, and what is folded or unfolded, where its like still is. */
export function fill(element, ...children) {
  const key = element.contains(document.activeElement) ? document.activeElement.dataset.key : undefined;
  const summaries = () => [...element.querySelectorAll('summary[data-key]')];
  const folds = new Map(summaries().map(summary => [summary.dataset.key, summary.parentElement.open]));
  element.replaceChildren(...children.flat().filter(Boolean));
  for (const { dataset, parentElement } of summaries()) {
    parentElement.open = folds.get(dataset.key) ?? parentElement.open;
  }
  if (key) {
    [...element.querySelectorAll('[data-key]')].find(like => like.dataset.key === key)?.focus({ preventScroll: true });
  }
}

/** Writes a text only where it differs: what did not change costs nothing. */
export function write(element, text) {
  if (element.textContent !== text) {
    element.textContent = text;
  }
}

/** Arrow keys, Home and End go through a long list, so that the Tab key passes it in one step. */
export function roam(list, selector) {
  const items = () => [...list.querySelectorAll(selector)].filter(item => item.offsetParent);
  list.addEventListener('focusin', event => {
    const item = event.target.closest(selector);
    if (item) {
      list.querySelector(`${selector}[tabindex="0"]`)?.setAttribute('tabindex', '-1');
      item.setAttribute('tabindex', '0');
    }
  });
  list.addEventListener('keydown', event => {
    const steps = { ArrowDown: 1, ArrowUp: -1, j: 1, k: -1, PageDown: 10, PageUp: -10, Home: -1e9, End: 1e9 };
    const from = event.target.closest(selector);
    if (!from || !(event.key in steps) || event.ctrlKey || event.metaKey || event.altKey) {
      return;
    }
    const all = items();
    const to = Math.min(all.length - 1, Math.max(0, all.indexOf(from) + steps[event.key]));
    all[to]?.focus();
    event.preventDefault();
  });
}

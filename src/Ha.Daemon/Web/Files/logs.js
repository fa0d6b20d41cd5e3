// A resource's journal, for the side panel.
import { h } from './dom.js';
import { ask, guest } from './node.js';
import { clock } from './words.js';

/**
 * The panel is redrawn with every status, and the loaded lines must outlast that.
 * @type {{ name: string, element: HTMLElement } | null}
 */
let shown = null;

/** Drops the loaded lines, which would be old when the panel is opened again. */
export function forgetLogs() {
  shown = null;
}

/**
 * Returns the section that loads a resource's journal, or nothing for a role that may not read it.
 * @param {string} name
 * @returns {HTMLElement[]}
 */
export function logs(name) {
  if (guest?.role === 'viewer') {
    return [];
  }

  if (shown?.name !== name) {
    const output = h('pre', { class: 'journal' });
    const button = h('button', { type: 'button', 'data-key': 'journal' }, 'Load the last lines');
    button.addEventListener('click', async () => {
      output.textContent = await read(name);
    });
    shown = { name, element: h('div', {}, button, output) };
  }

  return [h('h3', {}, 'Journal'), shown.element];
}

/**
 * @param {string} name
 * @returns {Promise<string>}
 */
async function read(name) {
  try {
    /** @type {{ lines: { at: string, node: string, text: string }[], errors: string[] }} */
    const { lines, errors } = await ask(`/v1/logs/${encodeURIComponent(name)}?lines=30`);
    const all = [...lines.map(({ at, node, text }) => `${clock(at)} ${node} ${text}`), ...errors];
    return all.join('\n') || `No journal has a line about ${name}.`;
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }
}

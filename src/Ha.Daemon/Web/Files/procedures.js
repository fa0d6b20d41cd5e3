// Long operations: their progress on the status screen, and the form that starts or cancels one.

import { fill, h, icon } from './dom.js';
import { ask } from './node.js';
import { lacks } from './outcome.js';
import { Result } from './result.js';

/** @typedef {{ key: string, state: string, text: string, startedBy: string }} Procedure */
/** @typedef {{ resource: string, node: string, role: string }} Server */
/** @typedef {{ id: string, kind: string, members: { id: string }[] }} Resource */
/** @typedef {{ resources: Resource[], procedures?: Procedure[], databases?: Server[], nodes: { name: string, witness?: boolean }[], conditions: { code: string, subject: string }[] }} Status */
/** @typedef {{ text: string, warning: string, needsYes: boolean, change: object }} Answer */

/** @param {string} key */
const cancelOf = (key) => `#change/${encodeURIComponent(`ha procedures cancel ${key}`)}`;

/**
 * @param {HTMLElement} section
 * @param {Status} status
 */
export function showProcedures(section, status) {
  const all = status.procedures ?? [];
  section.hidden = all.length === 0;
  const items = all.map(({ key, text }) => {
    const link = { href: cancelOf(key), 'data-key': `cancel ${key}`, 'aria-label': `Cancel ${key}` };
    return h('li', {}, h('b', {}, `${key}: `), text, ' ', h('a', link, 'Cancel'));
  });
  fill(section, h('h2', { id: 'procedures' }, 'In progress'), h('ul', {}, items));
}

/**
 * Returns each request that may apply now, as its action and key with a label. The daemon decides.
 * @param {Status} status
 * @returns {string[][]}
 */
function choicesOf(status) {
  const databases = [...new Set((status.databases ?? []).map((server) => server.resource))];
  const nodes = status.nodes.map((node) => node.name);
  const hosts = status.nodes.filter((node) => !node.witness).map((node) => node.name);
  const failed = status.conditions.filter((one) => one.code === 'procedure-failed').map((one) => one.subject);
  return [
    ...[...(status.procedures ?? []).map((one) => one.key), ...failed].map((key) => [`cancel ${key}`, `Cancel ${key}`]),
    ...databases.flatMap((id) => [
      [`start db-restart/${id}`, `Restart the servers of ${id} one at a time`],
      ...hosts.map((node) => [`start db-reclone/${id}/${node}`, `Rebuild the replica of ${id} on ${node}`]),
    ]),
    ...status.resources
      .filter((one) => one.kind === 'clone' && !databases.includes(one.members[0].id))
      .map(({ id }) => [`start rolling-restart/${id}`, `Restart ${id} on one node at a time`]),
    ['start cluster-stop', 'Stop the whole cluster'],
    ...nodes.map((node) => [`start cluster-leave/${node}`, `Remove ${node} from the cluster`]),
  ];
}

export class ProcedureForm {
  #choice = /** @type {HTMLSelectElement} */ (h('select', { id: 'procedure', required: true }));
  #result = new Result(null);
  #shown = '';

  constructor() {
    const field = h('div', {}, h('label', { for: 'procedure' }, 'Procedure'), this.#choice);
    const form = h('form', { class: 'fields' }, field, h('button', { type: 'submit' }, 'Show the effect'));
    form.addEventListener('submit', (/** @type {Event} */ event) => {
      event.preventDefault();
      this.preview(this.#choice.value);
    });
    this.#choice.addEventListener('change', () => this.clear());
    this.element = h('section', {}, h('h2', {}, 'Long operations'), form, this.#result.element);
  }

  /** Removes the last preview or outcome. */
  clear() {
    this.#result.clear();
  }

  /** @param {Status} status */
  show(status) {
    const choices = [['', 'Choose ...'], ...choicesOf(status)];
    if (this.#shown !== String(choices)) {
      this.#shown = String(choices);
      const chosen = this.#choice.value;
      this.#choice.replaceChildren(...choices.map(([value, label]) => h('option', { value }, label)));
      this.#choice.value = chosen;
    }
  }

  /** @param {string} choice */
  async preview(choice) {
    const [action, key] = choice.split(' ');
    this.#choice.value = choice;
    await this.#result.preview(async () => this.#offer(action, key, await send({ action, key, dryRun: true })));
    this.#result.element.scrollIntoView({ block: 'nearest' });
  }

  /**
   * @param {string} action
   * @param {string} key
   * @param {Answer} answer
   */
  #offer(action, key, answer) {
    const sure = /** @type {HTMLInputElement} */ (h('input', { type: 'checkbox' }));
    const label = `${action === 'cancel' ? 'Cancel' : 'Start'} ${key}`;
    const button = /** @type {HTMLButtonElement} */ (h('button', { type: 'button', class: 'main', 'data-key': 'do' }, label));
    button.disabled = answer.needsYes;
    sure.addEventListener('change', () => {
      button.disabled = !sure.checked;
    });
    button.addEventListener('click', () =>
      this.#result.submit(async () => (await send({ action, key, yes: sure.checked })).change),
    );
    const consent = answer.needsYes && h('label', {}, sure, ' I accept these effects');
    return [
      h('p', {}, answer.text),
      answer.warning && h('p', { class: 'well warn' }, icon('alert'), answer.warning),
      lacks('admin') ?? h('p', { class: 'do' }, consent, button),
    ];
  }
}

/**
 * @param {object} request
 * @returns {Promise<Answer>}
 */
function send(request) {
  return ask('/v1/procedures', { method: 'POST', body: JSON.stringify(request) });
}

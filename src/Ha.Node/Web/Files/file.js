// The cluster file: read, edited and tried here, and applied by an admin.

import { fill, h, icon } from './dom.js';
import { ask, guest } from './node.js';
import { withLineNumbers } from './gutter.js';
import { code } from './command.js';
import { done, lacks, plan } from './outcome.js';

/** The part of the change screen that is about the whole file. */
export class ClusterFile {
  #revision = 0;
  #original = '';

  constructor() {
    this.text = h('textarea', {
      id: 'file', rows: '18', spellcheck: 'false', autocapitalize: 'off', autocomplete: 'off', wrap: 'off',
    });
    this.editor = withLineNumbers(this.text);
    this.tried = h('div', { class: 'tried', 'aria-live': 'polite' });
    this.note = h('p', { class: 'soft', id: 'file-note' });
    this.element = h('details', { class: 'file' }, h('summary', {}, h('h2', {}, 'Configuration file')),
      this.note, h('label', { for: 'file', class: 'quiet' }, 'Configuration file'), this.editor.element,
      h('p', { class: 'do' }, h('button', { type: 'button', onclick: () => this.#attempt() }, 'Preview'),
        h('button', { type: 'button', class: 'link', onclick: () => this.#read() }, 'Discard edits and reload')),
      this.tried);
    this.element.addEventListener('toggle', () => this.element.open && this.#revision === 0 && this.#read());
    this.text.addEventListener('input', () => fill(this.tried));
  }

  /** Begins closed: the file is fetched when somebody wants it. */
  open() {
    this.element.open = false;
  }

  async #read() {
    try {
      const reply = await ask('/v1/configuration');
      [this.#revision, this.#original, this.text.value] = [reply.revision, reply.text, reply.text];
      this.editor.update();
      fill(this.tried);
      this.note.textContent = guest.role === 'admin'
        ? `Revision ${reply.revision}. Edit the file or paste another one, then preview the change.`
        : `Revision ${reply.revision}, with secrets hidden. You can preview a change, but only an admin can apply it.`;
    } catch (error) {
      fill(this.tried, h('p', { class: 'well bad' }, icon('cross'), error.message));
    }
  }

  #send(query) {
    return ask(`/v1/configuration?expectRevision=${this.#revision}${query}`, { method: 'POST', body: this.text.value });
  }

  async #attempt() {
    fill(this.tried, h('p', { class: 'soft' }, 'Calculating the preview ...'));
    try {
      const reply = await this.#send('&dryRun=true');
      const button = h('button', { type: 'button', class: 'main', 'data-key': 'apply' }, 'Apply');
      button.addEventListener('click', () => this.#apply(button));
      fill(this.tried, code(`ha apply cluster.conf --expect-rev ${this.#revision}`),
        reply.changes.length === 0 && h('p', {}, 'The file matches the current configuration.'), plan(reply),
        lacks('admin') ?? h('p', { class: 'do' }, button));
    } catch (error) {
      fill(this.tried, this.#mistakes(error));
    }
  }

  async #apply(button) {
    button.disabled = true;
    try {
      const reply = await this.#send('');
      this.#revision = reply.outcome === 'ok' ? reply.revision : this.#revision;
      fill(this.tried, done(reply));
    } catch (error) {
      button.disabled = false;
      fill(this.tried, this.#mistakes(error));
    }
  }

  #mistakes(error) {
    const found = (error.reply?.diagnostics ?? []).sort((one, other) => (one.severity === 'error' ? 0 : 1) - (other.severity === 'error' ? 0 : 1));
    return found.length === 0 ? h('p', { class: 'well bad' }, icon('cross'), error.message)
      : h('ul', { class: 'advice' }, found.map(one => h('li', { class: one.severity === 'error' ? 'bad' : 'warn' },
        h('button', { type: 'button', class: 'link', onclick: () => this.#goTo(one) }, `Line ${one.line}, column ${one.column}`),
        h('b', {}, one.message, one.code && ` [${one.code}]`), one.fix && h('span', {}, one.fix))));
  }

  #goTo({ line, column }) {
    const lines = this.text.value.split('\n');
    const start = lines.slice(0, line - 1).join('\n').length + (line > 1 ? 1 : 0) + column - 1;
    this.text.focus();
    this.text.setSelectionRange(start, start + 1);
    this.text.scrollTop = Math.max(0, (line - 4) * parseFloat(getComputedStyle(this.text).lineHeight));
  }
}

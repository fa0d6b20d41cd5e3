// The cluster file: read, edited and tried here, and applied by an admin.

import { fill, h, icon } from './dom.js';
import { hasDraft, loadDraft, saveDraft } from './draft.js';
import { ask, guest, oneAtATime } from './node.js';
import { withLineNumbers } from './gutter.js';
import { code } from './command.js';
import { hunksOf, merge } from './merge.js';
import { review } from './findings.js';
import { plan } from './outcome.js';
import { failure, Result } from './result.js';
import { count } from './words.js';

const mostDifferences = 200;

/** The part of the change screen that is about the whole file. */
export class ClusterFile {
  // The revision that the text in the editor started from, and the cluster's: { revision, text }.
  #base = null;
  #current = null;
  #remark = '';
  #hasFailed = false;
  #refresh = oneAtATime(() => this.#read());
  #result = new Result('tried', error => this.#mistakes(error));

  constructor() {
    this.text = h('textarea', {
      id: 'file', rows: '18', spellcheck: 'false', autocapitalize: 'off', autocomplete: 'off', wrap: 'off', disabled: true,
    });
    this.editor = withLineNumbers(this.text);
    this.note = h('p', { class: 'soft', id: 'file-note' });
    this.notice = h('div', { id: 'file-notice', 'aria-live': 'polite' });
    this.preview = h('button', { type: 'button', disabled: true, onclick: () => this.#attempt() }, 'Preview');
    this.element = h('details', { class: 'file' }, h('summary', {}, h('h2', {}, 'Configuration file')),
      this.note, this.notice, h('label', { for: 'file', class: 'quiet' }, 'Configuration file'), this.editor.element,
      h('p', { class: 'do' }, this.preview,
        h('button', { type: 'button', class: 'link', onclick: () => this.#discard() }, 'Discard edits and reload')),
      this.#result.element);
    this.element.addEventListener('toggle', () => this.element.open && this.#refresh());
    this.text.addEventListener('input', () => { this.#result.clear(); this.#save(); });
  }

  /** Begins closed unless an edit is unsaved: the file is fetched when somebody wants it. */
  open() {
    this.#result.clear();
    this.element.open ||= hasDraft();
  }

  /** Follows the cluster's revision. */
  show(status) {
    if (this.element.open && (this.#hasFailed || status.revision !== this.#current?.revision)) {
      this.#refresh();
    }
  }

  async #read() {
    const base = this.#base;
    this.#hasFailed = false;
    try {
      const [reply, draft] = await Promise.all([ask('/v1/configuration'), !base && loadDraft()]);
      // The reply may be older than an apply that has ended meanwhile.
      if (this.#base !== base) {
        this.#refresh();
        return;
      }
      // A text area has only one kind of line end.
      this.#current = { revision: reply.revision, text: reply.text.replace(/\r\n?/g, '\n') };
      if (!base) {
        this.#begin(draft?.base ?? this.#current, draft?.text, draft ? 'Your unsaved edit was restored.' : '');
      }
      this.#follow();
      this.#describe();
    } catch (error) {
      this.#hasFailed = true;
      fill(this.notice, failure(error));
    }
  }

  // Moves on to the cluster's revision, unless that would lose an edit.
  #follow() {
    const [base, current, text] = [this.#base, this.#current, this.text.value];
    if (base.revision === current.revision) {
      return;
    }
    if (text === current.text) {
      this.#begin(current, text, text === base.text ? '' : `Your edit has been applied, and is revision ${current.revision}.`);
      return;
    }
    this.#result.clear();
    if (text === base.text) {
      this.#begin(current);
    } else if (base.text === current.text) {
      this.#begin(current, text);
    }
  }

  #begin(base, text = base.text, remark = '') {
    [this.#base, this.#remark, this.text.disabled] = [base, remark, false];
    if (this.text.value !== text) {
      this.text.value = text;
      this.editor.update();
    }
    this.#save();
  }

  #save() {
    saveDraft(this.text.value === this.#base.text ? null : { base: this.#base, text: this.text.value });
  }

  #describe() {
    const { revision } = this.#base;
    const isOutdated = revision !== this.#current.revision;
    this.preview.disabled = isOutdated;
    this.note.textContent = guest.role === 'admin'
      ? `Revision ${revision}. Edit the file or paste another one, then preview the change.`
      : `Revision ${revision}, with secrets hidden. You can preview a change, but only an admin can apply it.`;
    fill(this.notice, isOutdated ? this.#conflict() : this.#remark && h('p', { class: 'well' }, this.#remark));
  }

  #conflict() {
    const before = this.#base.text.split('\n');
    const lines = hunksOf(before, this.#current.text.split('\n')).flatMap(({ from, to, lines: added }) =>
      [`Line ${from + 1}:`, ...before.slice(from, to).map(line => `- ${line}`), ...added.map(line => `+ ${line}`)]);
    return h('div', { class: 'well warn' }, icon('alert'),
      `You are editing revision ${this.#base.revision}, but the cluster now has revision ${this.#current.revision}, with these changes:`,
      h('pre', { class: 'changes' }, lines.slice(0, mostDifferences).join('\n'),
        lines.length > mostDifferences && `\nand ${count(lines.length - mostDifferences, 'more line')}`),
      h('button', { type: 'button', class: 'main', 'data-key': 'merge', onclick: () => this.#merge() }, 'Merge them into my edit'));
  }

  #merge() {
    const { text, conflicts } = merge(this.#base.text, this.text.value, this.#current.text);
    this.#begin(this.#current, text, conflicts === 0 ? 'The changes were merged into your edit.'
      : `The changes contradict your edit in ${count(conflicts, 'place')}. Keep one version between each <<<<<<< and >>>>>>>, and delete the markers.`);
    this.#result.clear();
    this.#describe();
    this.#goTo({ line: Math.max(0, text.split('\n').findIndex(line => line.startsWith('<<<<<<< '))) + 1, column: 1 });
  }

  #discard() {
    if (this.#current) {
      this.#begin(this.#current);
      this.#describe();
    }
    this.#result.clear();
    this.#refresh();
  }

  #attempt() {
    const [{ revision }, body] = [this.#base, this.text.value];
    const send = query => ask(`/v1/configuration?expectRevision=${revision}${query}`, { method: 'POST', body });
    const apply = async consents => {
      const reply = await this.#result.submit(() => send(consents));
      if (reply && this.#base.revision === revision) {
        this.#begin({ revision: reply.revision, text: body }, this.text.value);
      }
      this.#refresh();
    };
    this.#result.preview(async () => {
      const reply = await send('&dryRun=true');
      const warnings = reply.diagnostics.filter(one => !reply.findings.some(found => found.code === one.code && found.line === one.line));
      return [code(`ha apply cluster.conf --expect-rev ${revision}`),
        reply.changes.length === 0 && h('p', {}, 'The file matches the current configuration.'), plan(reply),
        warnings.length > 0 && this.#list(warnings), review(reply, 'Apply', apply)].flat();
    });
  }

  #mistakes(error) {
    const found = (error.reply?.diagnostics ?? []).sort((one, other) => (one.severity === 'error' ? 0 : 1) - (other.severity === 'error' ? 0 : 1));
    return found.length === 0 ? failure(error) : this.#list(found);
  }

  #list(found) {
    return h('ul', { class: 'advice' }, found.map(one => h('li', { class: one.severity === 'error' ? 'bad' : 'warn' },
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

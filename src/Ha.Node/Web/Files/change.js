// A change, tried before it is made: what the cluster would do, then the button.

import { fill, h, icon } from './dom.js';
import { ask, follow, Refusal, status } from './node.js';
import { list } from './words.js';
import { canTry, code } from './command.js';
import { done, lacks, plan } from './outcome.js';
import { ClusterFile } from './file.js';

// What can be asked for, whom it is about, and what it means.
const acts = [
  { verb: 'move', of: 'resource', text: 'Move a resource', to: true },
  { verb: 'stop', of: 'resource', text: 'Stop a resource' },
  { verb: 'start', of: 'resource', text: 'Let a resource run' },
  { verb: 'cleanup', of: 'resource', text: 'Forget failures, and look again' },
  { verb: 'node drain', of: 'node', text: 'Move everything off a node' },
  { verb: 'node undrain', of: 'node', text: 'Allow resources on a node again' },
  { verb: 'pause', text: 'Hands off the whole cluster' },
  { verb: 'resume', text: 'The end of hands off' },
];

const act = h('select', { id: 'act' }, acts.map((one, index) => h('option', { value: String(index) }, one.text)));
const whom = h('input', { id: 'whom', list: 'names', autocomplete: 'off', spellcheck: 'false', required: true });
const to = h('select', { id: 'to' });
const reason = h('input', { id: 'reason', autocomplete: 'off', maxlength: '200', placeholder: 'kept in the events' });
const names = h('datalist', { id: 'names' });
const line = h('p', { class: 'line' });
const tried = h('div', { class: 'tried', 'aria-live': 'polite' });
const whomLabel = h('label', { for: 'whom' }, 'Which');
const form = h('form', { class: 'fields' },
  h('div', {}, h('label', { for: 'act' }, 'What'), act), h('div', {}, whomLabel, whom, names),
  h('div', {}, h('label', { for: 'to' }, 'Where to'), to), h('div', {}, h('label', { for: 'reason' }, 'Why'), reason),
  h('button', { type: 'submit' }, 'Try it'));
const file = new ClusterFile();
const screen = h('div', { class: 'screen' },
  h('h1', {}, 'Change something'),
  h('p', { class: 'lead' }, 'First you see what the cluster would do. Nothing happens before you say so.'),
  h('section', { 'aria-label': 'One change' }, form, line, tried), file.element);

let given = null;

act.addEventListener('change', () => { given = null; arrange(); whom.value = ''; clear(); });
[whom, to, reason].forEach(field => field.addEventListener('input', () => { given = null; clear(); }));
form.addEventListener('submit', event => { event.preventDefault(); attempt(); });

/** The screen. A place that is a command has it tried at once. */
export function open([command]) {
  if (!names.dataset.follows) {
    names.dataset.follows = 'yes';
    follow(arrange);
    file.open();
  }
  arrange();
  if (command && canTry(command)) {
    take(command);
  }
  return screen;
}

function everything(resources) {
  return resources.flatMap(resource => [resource, ...everything(resource.members)]);
}

function arrange() {
  const one = acts[Number(act.value)];
  const all = one.of === 'node' ? status?.nodes.map(node => node.name) : everything(status?.resources ?? []).map(resource => resource.id);
  whom.parentElement.hidden = !one.of;
  whom.required = Boolean(one.of);
  to.parentElement.hidden = !one.to;
  whomLabel.textContent = one.of === 'node' ? 'Which node' : 'Which resource';
  const options = (all ?? []).join('\n') + one.verb;
  if (names.dataset.shown !== options) {
    names.dataset.shown = options;
    names.replaceChildren(...(all ?? []).map(value => h('option', { value })));
    const chosen = to.value;
    to.replaceChildren(h('option', { value: '' }, 'wherever it does best'),
      ...(status?.nodes ?? []).map(node => h('option', { value: node.name }, node.name)));
    to.value = chosen;
  }
}

// A command of `ha status` or `ha why`: what the fields can say goes there, and the rest stays as it is.
function take(command) {
  const words = command.split(' ').slice(1);
  const index = acts.findIndex(one => `${words.join(' ')} `.startsWith(`${one.verb} `));
  given = words;
  if (index >= 0) {
    act.value = String(index);
    arrange();
    whom.value = words[acts[index].verb.split(' ').length] ?? '';
    to.value = words[words.indexOf('--to') + 1] ?? '';
  }
  attempt();
}

function words() {
  const one = acts[Number(act.value)];
  const because = reason.value.trim();
  return [...given ?? [...one.verb.split(' '), ...one.of ? [whom.value.trim()] : [], ...one.to && to.value ? ['--to', to.value] : []],
    ...because ? ['--reason', because] : []];
}

const quoted = word => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`);

function clear() {
  fill(line);
  fill(tried);
}

async function attempt() {
  const wanted = words();
  fill(line, code(`ha ${wanted.map(quoted).join(' ')}`));
  fill(tried, h('p', { class: 'soft' }, 'One moment ...'));
  try {
    show(wanted, await send([...wanted, '--dry-run']));
  } catch (error) {
    fill(tried, h('p', { class: 'well bad' }, icon('cross'), error.message));
  }
}

const send = all => ask('/v1/act', { method: 'POST', body: JSON.stringify(all) });

function show(wanted, reply) {
  const others = reply.disturbed ?? [];
  const role = ['pause', 'resume'].includes(wanted[0]) || ['maintenance', 'fence'].includes(wanted[1]) ? 'admin' : 'operator';
  const sure = h('input', { type: 'checkbox', id: 'sure' });
  const button = h('button', { type: 'button', class: 'main', 'data-key': 'do' }, 'Do it');
  const needsWord = others.length > 0 || reply.doubt || ['fence', 'confirm-off'].includes(wanted[1]);
  button.disabled = Boolean(needsWord);
  sure.addEventListener('change', () => { button.disabled = !sure.checked; });
  button.addEventListener('click', () => carryOut(needsWord ? [...wanted, '--yes'] : wanted, button));
  fill(tried, plan(reply),
    reply.doubt && h('p', { class: 'well warn' }, icon('alert'), reply.doubt),
    others.length > 0 && h('p', { class: 'well warn' }, icon('alert'), `This also stops or moves ${list(others, 8)}.`),
    lacks(role) ?? h('p', { class: 'do' }, needsWord && h('label', {}, sure, ' I want that'), button));
}

async function carryOut(wanted, button) {
  button.disabled = true;
  fill(line, code(`ha ${wanted.map(quoted).join(' ')}`));
  try {
    const reply = await send(wanted);
    fill(tried, done(reply));
  } catch (error) {
    button.disabled = false;
    tried.append(h('p', { class: 'well bad' }, icon('cross'), error instanceof Refusal ? error.message
      : 'The node went away before it answered: the change may or may not take effect; look at its state.'));
  }
}

// A change, tried before it is made: what the cluster would do, then the button.

import { fill, h, icon } from './dom.js';
import { ask, follow, Refusal, status } from './node.js';
import { list } from './words.js';
import { canTry, code } from './command.js';
import { done, lacks, plan } from './outcome.js';
import { ClusterFile } from './file.js';
import { ProcedureForm } from './procedures.js';

// What can be asked for, whom it is about, and what it means.
const acts = [
  { verb: 'move', of: 'resource', text: 'Move a resource', to: true },
  { verb: 'stop', of: 'resource', text: 'Stop a resource' },
  { verb: 'restart', of: 'resource', text: 'Restart a resource' },
  { verb: 'start', of: 'resource', text: 'Start a resource' },
  { verb: 'cleanup', of: 'resource', text: 'Clear failures and probe again' },
  { verb: 'node drain', of: 'node', text: 'Drain a node (standby)' },
  { verb: 'node undrain', of: 'node', text: 'Undrain a node (end standby)' },
  { verb: 'node maintenance', of: 'node', text: 'Put a node into maintenance mode' },
  { verb: 'node maintenance', of: 'node', flag: '--off', text: 'Take a node out of maintenance mode' },
  { verb: 'node fence', of: 'node', text: 'Fence a node' },
  { verb: 'node confirm-off', of: 'node', text: 'Confirm that a node is powered off' },
  { verb: 'pause', text: 'Enter maintenance mode (whole cluster)' },
  { verb: 'resume', text: 'Leave maintenance mode (whole cluster)' },
];

const act = h('select', { id: 'act' }, acts.map((one, index) => h('option', { value: String(index) }, one.text)));
const whom = h('input', { id: 'whom', list: 'names', autocomplete: 'off', spellcheck: 'false', required: true });
const to = h('select', { id: 'to' });
const reason = h('input', { id: 'reason', autocomplete: 'off', maxlength: '200', placeholder: 'optional; recorded in the events' });
const names = h('datalist', { id: 'names' });
const line = h('p', { class: 'line' });
const tried = h('div', { class: 'tried', 'aria-live': 'polite' });
const whomLabel = h('label', { for: 'whom' }, 'Resource');
const form = h('form', { class: 'fields' },
  h('div', {}, h('label', { for: 'act' }, 'Action'), act), h('div', {}, whomLabel, whom, names),
  h('div', {}, h('label', { for: 'to' }, 'Target node'), to), h('div', {}, h('label', { for: 'reason' }, 'Reason'), reason),
  h('button', { type: 'submit' }, 'Preview'));
const file = new ClusterFile();
const procedures = new ProcedureForm();
const screen = h('div', { class: 'screen' },
  h('h1', {}, 'Change the cluster'),
  h('p', { class: 'lead' }, 'Each change is previewed first. Nothing changes until you confirm it.'),
  h('section', { 'aria-label': 'Action and preview' }, form, line, tried), file.element, procedures.element);

let given = null;

act.addEventListener('change', () => { given = null; arrange(); whom.value = ''; clear(); });
[whom, to, reason].forEach(field => field.addEventListener('input', () => { given = null; clear(); }));
form.addEventListener('submit', event => { event.preventDefault(); attempt(); });

/** The screen. A place that is a command has it tried at once. */
export function open([command]) {
  if (!names.dataset.follows) {
    names.dataset.follows = 'yes';
    follow(arrange);
    follow(latest => procedures.show(latest));
    file.open();
  }
  arrange();
  if (command?.startsWith('ha procedures cancel ')) {
    procedures.preview(command.slice('ha procedures '.length));
  } else if (command && canTry(command)) {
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
  whomLabel.textContent = one.of === 'node' ? 'Node' : 'Resource';
  const options = (all ?? []).join('\n') + one.verb;
  if (names.dataset.shown !== options) {
    names.dataset.shown = options;
    names.replaceChildren(...(all ?? []).map(value => h('option', { value })));
    const chosen = to.value;
    to.replaceChildren(h('option', { value: '' }, 'any suitable node'),
      ...(status?.nodes ?? []).map(node => h('option', { value: node.name }, node.name)));
    to.value = chosen;
  }
}

// A command of `ha status` or `ha why`: what the fields can say goes there, and the rest stays as it is.
function take(command) {
  const words = command.split(' ').slice(1);
  const index = acts.findLastIndex(one => `${words.join(' ')} `.startsWith(`${one.verb} `) && (!one.flag || words.includes(one.flag)));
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
  return [...given ?? [...one.verb.split(' '), ...one.of ? [whom.value.trim()] : [], ...one.to && to.value ? ['--to', to.value] : [],
    ...one.flag ? [one.flag] : []],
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
  fill(tried, h('p', { class: 'soft' }, 'Calculating the preview ...'));
  try {
    show(wanted, await send([...wanted, '--dry-run']));
  } catch (error) {
    fill(tried, h('p', { class: 'well bad' }, icon('cross'), error.message));
  }
}

const send = all => ask('/v1/act', { method: 'POST', body: JSON.stringify(all) });

function riskOf(verb, node) {
  return verb === 'confirm-off' ? {
    warning: `The resources of ${node} will start on other nodes. If ${node} is still running, they will run twice, which can corrupt data.`,
    consent: `I have verified that ${node} is powered off`,
  } : verb === 'fence' ? {
    warning: `Fencing resets or powers off ${node} immediately, without stopping its resources first.`,
    consent: `Fence ${node}`,
  } : null;
}

function show(wanted, reply) {
  const others = reply.disturbed ?? [];
  const role = ['pause', 'resume'].includes(wanted[0]) || ['maintenance', 'fence'].includes(wanted[1]) ? 'admin' : 'operator';
  const sure = h('input', { type: 'checkbox', id: 'sure' });
  const button = h('button', { type: 'button', class: 'main', 'data-key': 'do' }, 'Run this command');
  const risk = wanted[0] === 'node' ? riskOf(wanted[1], wanted[2]) : null;
  const needsWord = others.length > 0 || reply.doubt || risk || reply.actions.some(action => action.startsWith('fence '));
  button.disabled = Boolean(needsWord);
  sure.addEventListener('change', () => { button.disabled = !sure.checked; });
  button.addEventListener('click', () => carryOut(needsWord ? [...wanted, '--yes'] : wanted, button));
  fill(tried, plan(reply),
    risk && h('p', { class: 'well bad' }, icon('alert'), risk.warning),
    reply.doubt && h('p', { class: 'well warn' }, icon('alert'), reply.doubt),
    others.length > 0 && h('p', { class: 'well warn' }, icon('alert'), `This also stops or moves ${list(others, 8)}.`),
    lacks(role) ?? h('p', { class: 'do' }, needsWord && h('label', {}, sure, ` ${risk?.consent ?? 'I accept these effects'}`), button));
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
      : 'The connection was lost before the daemon responded, so the change may or may not take effect. Check the status.'));
  }
}

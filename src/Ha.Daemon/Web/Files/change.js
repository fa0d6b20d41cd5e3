// A change, tried before it is made: what the cluster would do, then the button.

import { fill, h, icon } from './dom.js';
import { ask, follow, status } from './node.js';
import { list } from './words.js';
import { canTry, code } from './command.js';
import { lacks, plan } from './outcome.js';
import { ClusterFile } from './file.js';
import { advice } from './findings.js';
import { ProcedureForm } from './procedures.js';
import { Result } from './result.js';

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
  { verb: '', text: 'The command below', hidden: true },
];

const act = h('select', { id: 'act' }, acts.map((one, index) => h('option', { value: String(index), hidden: one.hidden, disabled: one.hidden }, one.text)));
const whom = h('input', { id: 'whom', list: 'names', autocomplete: 'off', spellcheck: 'false', required: true });
const to = h('select', { id: 'to' });
const reason = h('input', { id: 'reason', autocomplete: 'off', maxlength: '200', placeholder: 'optional; recorded in the events' });
const names = h('datalist', { id: 'names' });
const line = h('p', { class: 'line' });
const tried = new Result('tried');
const whomLabel = h('label', { for: 'whom' }, 'Resource');
const form = h('form', { class: 'fields' },
  h('div', {}, h('label', { for: 'act' }, 'Action'), act), h('div', {}, whomLabel, whom, names),
  h('div', {}, h('label', { for: 'to' }, 'Target node'), to), h('div', {}, h('label', { for: 'reason' }, 'Reason'), reason),
  h('button', { type: 'submit' }, 'Preview'));
const file = new ClusterFile();
const procedures = new ProcedureForm();
export const screen = h('div', { class: 'screen' },
  h('h1', {}, 'Change the cluster'),
  h('p', { class: 'lead' }, 'Each change is previewed first. Nothing changes until you confirm it.'),
  h('section', { 'aria-label': 'Action and preview' }, form, line, tried.element), file.element, procedures.element);

let given = null;

act.addEventListener('change', () => { given = null; arrange(); forget(); clear(); });
[whom, to].forEach(field => field.addEventListener('input', () => { given = null; clear(); }));
reason.addEventListener('input', clear);
form.addEventListener('submit', event => { event.preventDefault(); attempt(); });

/** The screen. A place that is a command has it tried at once. */
export function open([command]) {
  if (!names.dataset.follows) {
    names.dataset.follows = 'yes';
    follow(arrange);
    follow(latest => procedures.show(latest));
    follow(latest => file.show(latest));
  }
  clear();
  procedures.clear();
  file.open();
  arrange();
  if (command?.startsWith('ha procedures cancel ')) {
    procedures.preview(command.slice('ha procedures '.length));
  } else if (command && canTry(command)) {
    take(command);
  }
}

function everything(resources) {
  return resources.flatMap(resource => [resource, ...everything(resource.members)]);
}

function arrange() {
  const one = acts[Number(act.value)];
  const nodes = (status?.nodes ?? []).filter(node => !node.witness).map(node => node.name);
  const all = one.of === 'node' ? nodes : everything(status?.resources ?? []).map(resource => resource.id);
  whom.parentElement.hidden = !one.of;
  whom.required = Boolean(one.of);
  to.parentElement.hidden = !one.to;
  whomLabel.textContent = one.of === 'node' ? 'Node' : 'Resource';
  const options = [...all, ...nodes, one.verb].join('\n');
  if (names.dataset.shown !== options) {
    names.dataset.shown = options;
    names.replaceChildren(...all.map(value => h('option', { value })));
    target(to.value, nodes);
  }
}

// The chosen node stays in the list, even before the first status.
function target(chosen, nodes = [...to.options].map(option => option.value)) {
  to.replaceChildren(...[...new Set(['', ...nodes, chosen])].map(value => h('option', { value }, value || 'any suitable node')));
  to.value = chosen;
}

// What was typed for one command does not belong to the next.
function forget() {
  whom.value = reason.value = to.value = '';
}

// A command of `ha status` or `ha why`: what the fields can say goes there, and the rest stays as it is.
function take(command) {
  const words = command.split(' ').slice(1);
  const index = acts.findLastIndex(one => `${words.join(' ')} `.startsWith(`${one.verb} `) && (!one.flag || words.includes(one.flag)));
  given = words;
  act.value = String(index >= 0 ? index : acts.length - 1);
  forget();
  arrange();
  whom.value = index >= 0 ? words[acts[index].verb.split(' ').length] ?? '' : '';
  target(words.includes('--to') ? words[words.indexOf('--to') + 1] ?? '' : '');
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
  tried.clear();
}

function attempt() {
  const wanted = words();
  fill(line, code(`ha ${wanted.map(quoted).join(' ')}`));
  tried.preview(async () => offer(wanted, await send([...wanted, '--dry-run'])));
}

const send = (all, query = '') => ask(`/v1/act${query}`, { method: 'POST', body: JSON.stringify(all) });

function riskOf(verb, node) {
  return verb === 'confirm-off' ? {
    warning: `The resources of ${node} will start on other nodes. If ${node} is still running, they will run twice, which can corrupt data.`,
    consent: `I have verified that ${node} is powered off`,
  } : verb === 'fence' ? {
    warning: `Fencing resets or powers off ${node} immediately, without stopping its resources first.`,
    consent: `Fence ${node}`,
  } : null;
}

function offer(wanted, reply) {
  const others = reply.disturbed ?? [];
  const role = ['pause', 'resume'].includes(wanted[0]) || ['maintenance', 'fence'].includes(wanted[1]) ? 'admin' : 'operator';
  const sure = h('input', { type: 'checkbox', id: 'sure' });
  const button = h('button', { type: 'button', class: 'main', 'data-key': 'do' }, 'Run this command');
  const risk = wanted[0] === 'node' ? riskOf(wanted[1], wanted[2]) : null;
  const needsWord = others.length > 0 || reply.doubt || risk || reply.findings.some(one => one.refuses)
    || reply.actions.some(action => action.startsWith('fence '));
  button.disabled = Boolean(needsWord);
  sure.addEventListener('change', () => { button.disabled = !sure.checked; });
  button.addEventListener('click', () => carryOut(needsWord ? [...wanted, '--yes'] : wanted, reply.plan));
  return [plan(reply),
    risk && h('p', { class: 'well bad' }, icon('alert'), risk.warning),
    reply.doubt && h('p', { class: 'well warn' }, icon('alert'), reply.doubt),
    ...reply.findings.filter(one => one.code === 'disruption').map(advice),
    others.length > 0 && h('p', { class: 'well warn' }, icon('alert'), `This also stops or moves ${list(others, 8)}.`),
    lacks(role) ?? h('p', { class: 'do' }, needsWord && h('label', {}, sure, ` ${risk?.consent ?? 'I accept these effects'}`), button)];
}

async function carryOut(wanted, shown) {
  const because = reason.value;
  fill(line, code(`ha ${wanted.map(quoted).join(' ')}`));
  if (await tried.submit(() => send(wanted, `?plan=${shown}`)) && reason.value === because) {
    reason.value = '';
  }
}

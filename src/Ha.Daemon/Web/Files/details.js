// The configuration of a resource or node and the actions that apply to it, for the side panel.

import { placeOf } from './command.js';
import { h } from './dom.js';
import { logs } from './logs.js';
import { ask, status } from './node.js';
import { clock, day, span } from './words.js';

const allResources = (resources) => resources.flatMap((resource) => [resource, ...allResources(resource.members)]);
const findNode = (name) => status?.nodes.find((node) => node.name === name);
const findResource = (name) => allResources(status?.resources ?? []).find((resource) => resource.id === name);

/** Returns links to the previews of the actions that suit the current state of a resource or node. */
export function actions(name) {
  const [node, resource] = [findNode(name), findResource(name)];
  const offered = node ? nodeActions(node) : resource ? resourceActions(resource) : [];
  return h(
    'p',
    { class: 'actions' },
    offered
      .filter(Boolean)
      .map(([text, command]) => h('a', { href: placeOf(`ha ${command}`), 'data-key': `action ${text}` }, text)),
  );
}

function nodeActions({ name, state, witness }) {
  if (witness) {
    return [];
  }
  if (['unclean', 'unseen', 'offline'].includes(state)) {
    return [
      state !== 'offline' && ['Confirm powered off', `node confirm-off ${name}`],
      ['Fence', `node fence ${name}`],
    ];
  }
  return [
    state === 'drained' ? ['Undrain', `node undrain ${name}`] : ['Drain', `node drain ${name}`],
    state === 'maintenance'
      ? ['Leave maintenance mode', `node maintenance ${name} --off`]
      : ['Enter maintenance mode', `node maintenance ${name}`],
    ['Fence', `node fence ${name}`],
  ];
}

function resourceActions({ id, on, down }) {
  const isActive = on.length > 0;
  return [
    isActive && ['Move', `move ${id}`],
    isActive && ['Restart', `restart ${id}`],
    isActive || down ? ['Stop', `stop ${id}`] : ['Start', `start ${id}`],
    ['Clear failures', `cleanup ${id}`],
  ];
}

/** Loads the details of a resource or node, and returns the elements that show them. */
export async function details(name) {
  const isNode = Boolean(findNode(name));
  try {
    const reply = await ask(`/v1/${isNode ? 'nodes' : 'resources'}/${encodeURIComponent(name)}`);
    const own = isNode ? ofNode(reply) : [failover(findResource(name) ?? {}), logs(name), ...ofResource(reply)];
    return [own, failCounts(reply.failCounts)].flat(2).filter(Boolean);
  } catch (error) {
    // A resource that was removed from the configuration can still be running.
    return error.code === 404 ? [] : [h('p', { class: 'well bad' }, error.message)];
  }
}

function failover(resource) {
  const { canFailOverTo, localState, notReadyOn, check, failoverProved: proof, failoverTestFailed: failure } = resource;
  const changes = (proof ?? failure)?.changedSince ?? [];
  const without = localState && canFailOverTo?.length > 0 ? ` (without ${localState.join(', ')})` : '';
  return section('Failover', [
    canFailOverTo && ['Can fail over to', canFailOverTo.join(', ') + without || 'no node'],
    localState && ['Local data', 'Put it on replicated or shared storage, or set meta.accept-local-state = true.'],
    failure && ['Last test', `FAILED on ${failure.at.split('T')[0]}; run 'ha test report'`],
    canFailOverTo && !failure && ['Last proved', proof ? proof.at.split('T')[0] : "never; run 'ha test cluster'"],
    changes.length > 0 && ['Changed since', changes.join(', ')],
    notReadyOn && ['Not ready on', notReadyOn.join(', ')],
    check && ['Check', check === 'none' ? 'none, so a hang goes unnoticed' : check.replace('-', ' ')],
  ]);
}

function ofResource(reply) {
  return [
    section('Configuration', [
      reply.agent && ['Agent', reply.agent],
      reply.parents.length > 0 && ['Member of', reply.parents.join(', ')],
    ]),
    section('Parameters', reply.parameters.map(setting)),
    section('Meta attributes', reply.meta.map(setting)),
    section('Operations', reply.operations.map(operation)),
  ];
}

function ofNode(reply) {
  const witness = findNode(reply.name)?.witness;
  const running = allResources(status.resources)
    .filter((resource) => resource.members.length === 0 && resource.on.includes(reply.name))
    .map((resource) => resource.id);
  return [
    section('Configuration', [
      reply.addresses.length > 0 && ['Addresses', reply.addresses.join(', ')],
      ['Version', reply.version || 'unknown'],
      ['Votes', String(reply.votes)],
      !witness && ['Fence devices', reply.fencing.map((devices) => devices.join(' and ')).join(', then ') || 'none'],
      !witness && ['Resources', running.join(', ') || 'none'],
    ]),
    section('Attributes', reply.attributes.map(setting)),
  ];
}

const setting = ({ name, value, conditional }) => [name, conditional ? `${value} (depends on a rule)` : value];

function operation({ name, intervalSeconds, settings }) {
  const parts = settings.map((one) => setting(one).join(' '));
  return [name, [intervalSeconds > 0 && `every ${span(intervalSeconds)}`, ...parts].filter(Boolean).join(', ')];
}

function failCounts(all) {
  return section(
    'Fail counts',
    all.map(({ resource, node, operation: action, count, lastAt }) => [
      `${action} of ${resource} on ${node}`,
      lastAt ? `${count}, last failure ${day(lastAt)} ${clock(lastAt)}` : count,
    ]),
  );
}

function section(title, rows) {
  const shown = rows.filter(Boolean);
  const pairs = shown.flatMap(([name, value]) => [h('dt', {}, name), h('dd', {}, value)]);
  return shown.length > 0 && [h('h3', {}, title), h('dl', { class: 'details' }, pairs)];
}

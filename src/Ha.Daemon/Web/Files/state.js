// The first screen: how the cluster is, what to do, and what runs where.

import { fill, h, icon } from './dom.js';
import { complain, doubt, follow, heardAt } from './node.js';
import { count, list, ofNode, verdicts } from './words.js';
import { placeOf } from './command.js';
import { problemCard, problemsOf } from './problems.js';
import { showProcedures } from './procedures.js';
import { Picture } from './picture.js';
import { why } from './why.js';

// More than these would hide the picture: the rest is one click away.
const mostShown = 8;

// From so many nodes on, each takes one line.
const crowd = 8;

const verdict = h('section', { class: 'verdict', 'aria-labelledby': 'verdict' });
const attention = h('section', { 'aria-labelledby': 'attention' });
const procedures = h('section', { 'aria-labelledby': 'procedures' });
const databases = h('section', { 'aria-labelledby': 'databases' });
const balancers = h('section', { 'aria-labelledby': 'balancers' });
const nodes = h('ul', { class: 'nodes' });
const picture = new Picture(name => why(name));
const search = h('input', { type: 'search', id: 'search', placeholder: 'name, state or node', autocomplete: 'off', spellcheck: 'false' });
const nodesTitle = h('h2', {}, 'Nodes');
export const screen = h('div', { class: 'screen' }, verdict, attention, procedures,
  h('section', {}, nodesTitle, nodes),
  h('section', {},
    h('div', { class: 'bar' }, h('h2', {}, 'Resources'), h('label', { class: 'search' }, h('span', {}, 'Find'), search)),
    picture.element),
  databases, balancers);

let showsAll = false;
let last = null;
let shownAt = 0;
let isFollowing = false;

search.addEventListener('input', () => last && picture.filter(search.value));

/** The screen; it follows the cluster from its first opening on. */
export function open() {
  if (!isFollowing) {
    isFollowing = true;
    fill(verdict, h('p', { class: 'soft' }, 'Loading ...'));
    follow(show);
    complain(text => text && last && showVerdict(last));
    setInterval(() => last && !doubt && picture.age((Date.now() - shownAt) / 1000), 1000);
  }
}

function show(status) {
  last = status;
  shownAt = heardAt;
  showVerdict(status);
  showAttention(problemsOf(status));
  showProcedures(procedures, status);
  nodesTitle.textContent = status.nodes.length > 0 ? 'Nodes' : 'No nodes';
  const isCrowd = status.nodes.length > crowd;
  nodes.classList.toggle('crowd', isCrowd);
  nodes.style.setProperty('--name', `${Math.max(0, ...status.nodes.map(node => node.name.length))}ch`);
  fill(nodes, status.nodes.map(node => card(node, isCrowd)));
  picture.show(status, 0);
  showDatabases(status.databases ?? []);
  showBalancers(status.balancers ?? []);
}

function showBalancers(all) {
  balancers.hidden = all.length === 0;
  fill(balancers, h('h2', { id: 'balancers' }, 'Load balancers'), all.flatMap(balancer => [
    h('p', {}, h('b', {}, `${balancer.id}: `),
      `${balancer.listen}, ${balancer.forward}; ${balancer.active ? balancer.node : 'no node that runs it'} has the address`),
    h('ul', {}, balancer.servers.map(server => serverOf(balancer, server)))]));
}

function serverOf(balancer, server) {
  const verb = server.state === 'drained' ? 'undrain' : 'drain';
  const command = `ha balancer ${verb} ${balancer.id} ${server.name}`;
  return h('li', {}, h('b', {}, `${server.name}: `),
    [server.state, server.reason, server.address, `weight ${server.weight}`].filter(Boolean).join('; '), ' ',
    server.name !== 'fallback' && server.weight > 0
      && h('a', { href: placeOf(command), 'data-key': `try ${command}`, 'aria-label': `Preview ${verb} of ${server.name}` }, `Preview ${verb}`));
}

function showDatabases(servers) {
  databases.hidden = servers.length === 0;
  fill(databases, h('h2', { id: 'databases' }, 'Databases'), h('ul', {}, servers.map(server => h('li', {},
    h('b', {}, `${server.resource} on ${server.node}: `),
    [server.synchronous ? 'synchronous replica' : server.role,
      typeof server.lagSeconds === 'number' && `lag ${server.lagSeconds} s`,
      server.progress,
      server.upstream && `standby site of ${server.upstream}`,
      server.notReady && `not ready for a switchover: ${server.notReady}`,
      server.marks && `marked ${server.marks.join(', ')}`,
      server.request && `${server.request} requested`,
      server.restartPending && `restart pending (${server.restartPending})`,
      server.kept.length > 0 && `replaced data is kept in ${server.kept.join(', ')}`].filter(Boolean).join('; ')))));
}

function leaves(resources) {
  return resources.flatMap(resource => (resource.members.length > 0 ? leaves(resource.members) : [resource]));
}

function sentence(status) {
  const down = leaves(status.resources).filter(resource => resource.down || (resource.cause && resource.on.length === 0));
  const problems = problemsOf(status).filter(one => one.cause.severity !== 'info').length;
  switch (status.state) {
    case 'HEALTHY':
      return status.resources.length === 0 ? 'All nodes are online. No resources are configured.' : 'All enabled resources are running.';
    case 'DEGRADED':
      return `${down.length > 0 || leaves(status.resources).some(resource => resource.stale || resource.cause) ? 'No outage is detected' : 'All enabled resources are running'}, but ${count(problems, 'problem')} `
        + `${problems === 1 ? 'needs' : 'need'} attention.`;
    case 'DOWN':
      return down.length === 0 ? 'A service that should be running is down.'
        : `${list(down.map(resource => resource.id))} ${down.length === 1 ? 'is' : 'are'} down.`;
    default:
      return `${status.node} cannot confirm the state of the cluster. The status below may be out of date.`;
  }
}

function showVerdict(status) {
  const state = doubt ? 'UNKNOWN' : status.state;
  const look = verdicts[state] ?? verdicts.UNKNOWN;
  const facts = [
    `${status.nodesOnline} of ${count(status.nodesTotal, 'node')}`, status.quorate ? 'quorate' : 'no quorum',
    status.fencingEnabled ? 'fencing on' : 'fencing off', `revision ${status.revision}`, status.transition,
  ];
  verdict.className = `verdict tone-${look.tone}`;
  fill(verdict, h('h1', { id: 'verdict' }, icon(look.icon), state),
    h('p', { class: 'lead' }, doubt ? `This page has no current status. The last one was ${status.state}.` : sentence(status)),
    !doubt && h('p', { class: 'facts' }, facts.join(' · ')));
  verdict.dataset.heard = heardAt;
}

function showAttention(all) {
  attention.hidden = all.length === 0;
  const shown = showsAll ? all : all.slice(0, mostShown);
  fill(attention, h('h2', { id: 'attention' }, 'Problems'), h('ol', { class: 'advice' }, shown.map(one => problemCard(one, last))),
  shown.length < all.length && h('button', {
    class: 'link', type: 'button', 'data-key': 'all', onclick: () => { showsAll = true; showAttention(problemsOf(last)); },
  }, `Show all ${all.length}`));
}

const noteOf = node => (node.note === `it is ${node.state}` ? '' : node.note);

function card(node, isCrowd) {
  const look = ofNode(node);
  const isWell = isCrowd && look.tone === 'good';
  return h('li', {}, h('button', {
    class: `node tone-${look.tone}`, type: 'button', 'data-key': `node ${node.name}`, onclick: () => why(node.name),
  }, h('span', { class: 'node-name' }, icon(look.icon), h('b', {}, node.name)),
  h('span', { class: isWell ? 'quiet' : 'node-state' }, node.state, node.coordinator && ', coordinator'),
  h('span', { class: isCrowd && !isWell ? 'quiet' : 'soft' }, isCrowd
    ? [String(node.tasks), h('span', { class: 'quiet' }, ' resources')] : noteOf(node) || count(node.tasks, 'resource'))));
}

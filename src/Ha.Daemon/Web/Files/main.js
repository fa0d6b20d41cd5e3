// Begins: signs in, chooses the screen that the address names, and keeps the cluster's state new.

import { fill, h, icon, write } from './dom.js';
import { showDoor } from './door.js';
import { complain, doubt, follow, greet, guest, heardAt, live, status } from './node.js';
import { end, hasEnded, resume, session, signIn, signOut } from './session.js';
import { clock, day, sentence } from './words.js';
import * as state from './state.js';
import * as events from './events.js';
import * as change from './change.js';
import * as rehearsal from './rehearsal.js';
import * as past from './history.js';

// All are loaded at once, because the node may be gone when somebody goes there. Each has an element `screen`,
// `open(place)` and perhaps `update()`, which is called with each new status while the screen is chosen.
const screens = [
  { id: 'state', name: 'Status', ...state },
  { id: 'events', name: 'Events', ...events },
  { id: 'change', name: 'Change', ...change },
  { id: 'rehearsal', name: 'Simulate', ...rehearsal },
  { id: 'history', name: 'History', ...past },
];

const main = document.getElementById('main');
const menu = document.getElementById('screens');
const clusterName = document.getElementById('cluster');
const keyOfLink = () => /^#key=(.+)$/.exec(location.hash)?.[1];
let chosen = null;

menu.append(...screens.map((screen, index) => h('a', {
  href: `#${screen.id}`, 'aria-keyshortcuts': String(index + 1), title: `Key ${index + 1}`,
}, screen.name)));

async function show() {
  const [id, ...rest] = location.hash.slice(1).split('/');
  const screen = screens.find(one => one.id === id) ?? screens[0];
  for (const link of menu.children) {
    if (link.hash === `#${screen.id}`) {
      link.setAttribute('aria-current', 'page');
    } else {
      link.removeAttribute('aria-current');
    }
  }
  chosen = screen;
  const opening = screen.open(rest.map(decodeURIComponent));
  // What the screen had when it was left is shown only under the warning.
  if (!doubt) {
    await opening;
  }
  if (chosen === screen) {
    display();
  }
}

function display() {
  if (main.firstChild !== chosen.screen) {
    fill(main, chosen.screen);
    scrollTo(0, 0);
  }
}

async function begin() {
  const key = keyOfLink();
  if (key) {
    // It is good once, and has no business in the browser's memory.
    history.replaceState(null, '', '/');
    await signIn(key).catch(() => {});
  }
  try {
    const help = session ? '' : await resume();
    if (help) {
      tell('');
      showDoor(main, help, begin);
      return;
    }
    await greet();
  } catch (error) {
    tell(error.message);
    setTimeout(() => hasEnded || begin(), 2000);
    return;
  }
  if (!hasEnded) {
    enter();
  }
}

// Runs once in a document. Before that, no address and no key leads to a screen.
function enter() {
  tell('');
  fill(document.getElementById('guest'), h('span', {}, `${guest.name}, ${guest.role}`),
    h('button', { class: 'link', type: 'button', onclick: signOut }, 'Sign out'));
  document.body.classList.add('in');
  addEventListener('hashchange', () => hasEnded || show());
  document.addEventListener('keydown', press);
  complain(text => {
    tell(text);
    entitle();
    if (text) {
      display();
    }
  });
  follow(() => chosen.update?.());
  show();
  live();
}

// A hidden tab gets no status, so its title names none.
function entitle() {
  const name = status ? status.cluster || 'cluster' : 'HaCluster';
  write(clusterName, name);
  document.title = document.hidden ? name : `${doubt ? 'UNKNOWN' : status.state} · ${name}`;
}

// Links to the nodes that were running at the last status. The daemon gives a witness no URL.
function otherNodes() {
  const links = (status?.nodes ?? [])
    .filter(node => node.webUrl && node.name !== status.node && ['online', 'drained', 'maintenance'].includes(node.state))
    .map(node => h('a', { href: node.webUrl + location.hash, 'data-key': `web ${node.name}` }, node.name));
  return links.flatMap((link, index) => [index === 0 ? ' Continue on another node: ' : ', ', link]);
}

// The side panel covers the page's warning, and so has its own.
function tell(text) {
  const when = [day(heardAt), clock(heardAt)].filter(Boolean).join(' ');
  const since = heardAt > 0 ? ` The status below is from ${when} and may be out of date.` : '';
  document.body.classList.toggle('stale', text !== '');
  for (const news of document.querySelectorAll('.news')) {
    fill(news, text !== '' && [icon('alert'), `${sentence(text, false)}${since}`, ...otherNodes()]);
  }
}

// One key each; none where somebody types.
function press(event) {
  if (event.ctrlKey || event.metaKey || event.altKey || event.target.closest('input:not([type=range]), textarea, select, dialog')) {
    return;
  }
  const screen = screens[Number(event.key) - 1];
  if (screen) {
    location.hash = screen.id;
  } else if (event.key === '/') {
    main.querySelector('input[type=search]')?.focus();
    event.preventDefault();
  }
}

// The address names the screen, so the link must not change it.
document.querySelector('.skip').addEventListener('click', event => {
  event.preventDefault();
  main.focus();
});

// A new link of `ha web` differs only after the #, so the browser would not load it.
addEventListener('hashchange', () => keyOfLink() && end());
begin();

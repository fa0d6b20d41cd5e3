// Begins: signs in, chooses the screen that the address names, and keeps the cluster's state new.

import { fill, h, icon } from './dom.js';
import { ask, complain, greet, guest, heardAt, live, Refusal, status } from './node.js';
import { clock, sentence } from './words.js';

// The other screens are fetched when somebody goes there.
const screens = [
  { id: 'state', name: 'Status', load: () => import('./state.js') },
  { id: 'events', name: 'Events', load: () => import('./events.js') },
  { id: 'change', name: 'Change', load: () => import('./change.js') },
  { id: 'rehearsal', name: 'Simulate', load: () => import('./rehearsal.js') },
  { id: 'history', name: 'History', load: () => import('./history.js') },
];

const main = document.getElementById('main');
const news = document.getElementById('news');
const menu = document.getElementById('screens');
let hasBegun = false;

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
  const { open } = await screen.load();
  const element = await open(rest.map(decodeURIComponent));
  if (main.firstChild !== element) {
    fill(main, element);
    scrollTo(0, 0);
  }
}

function welcome() {
  fill(document.getElementById('guest'), h('span', {}, `${guest.name}, ${guest.role}`),
    h('button', { class: 'link', type: 'button', onclick: leave }, 'Sign out'));
}

async function leave() {
  await ask('/session', { method: 'DELETE' }).catch(() => {});
  location.reload();
}

async function begin() {
  const key = /^#key=(.+)$/.exec(location.hash)?.[1];
  if (key) {
    // It is good once, and has no business in the browser's memory.
    history.replaceState(null, '', '/');
    await ask('/session', { method: 'POST', body: key }).catch(() => {});
  }
  try {
    await greet();
  } catch (error) {
    if (error.code === 401) {
      return;
    }
    tell(error instanceof Refusal ? error.message : 'The ha daemon is not responding');
    setTimeout(begin, 2000);
    return;
  }
  tell('');
  welcome();
  document.body.classList.add('in');
  if (!hasBegun) {
    hasBegun = true;
    addEventListener('hashchange', show);
  }
  await show();
  live();
}

// Links to the nodes that were running at the last status. The daemon gives a witness no URL.
function otherNodes() {
  const links = (status?.nodes ?? [])
    .filter(node => node.webUrl && node.name !== status.node && ['online', 'drained', 'maintenance'].includes(node.state))
    .map(node => h('a', { href: node.webUrl + location.hash, 'data-key': `web ${node.name}` }, node.name));
  return links.flatMap((link, index) => [index === 0 ? ' Continue on another node: ' : ', ', link]);
}

function tell(text) {
  const since = heardAt > 0 ? ` The status below is from ${clock(heardAt)} and may be out of date.` : '';
  news.classList.toggle('shown', text !== '');
  main.classList.toggle('stale', text !== '');
  fill(news, text !== '' && [icon('alert'), `${sentence(text, false)}${since}`, ...otherNodes()]);
}

function askForToken({ detail }) {
  tell('');
  document.body.classList.remove('in');
  document.title = 'HaCluster';
  const token = h('input', {
    type: 'password', name: 'password', id: 'token', autocomplete: 'current-password', required: true, spellcheck: 'false',
    'aria-describedby': 'token-help',
  });
  const said = h('p', { id: 'token-help', class: 'soft' }, sentence(detail));
  const form = h('form', { class: 'door' }, h('h1', {}, 'Sign in'), h('label', { for: 'token' }, 'Token'), token,
    h('button', { type: 'submit', class: 'main' }, 'Sign in'), said);
  form.addEventListener('submit', async event => {
    event.preventDefault();
    said.textContent = 'Signing in ...';
    try {
      await ask('/session', { method: 'POST', body: token.value });
      await begin();
    } catch (error) {
      said.textContent = sentence(error.message);
      token.select();
    }
  });
  if (!main.querySelector('.door')) {
    fill(main, form);
    token.focus();
  }
}

// One key each; none where somebody types.
document.addEventListener('keydown', event => {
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
});

addEventListener('stranger', askForToken);
complain(tell);
begin();

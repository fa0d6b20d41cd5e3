// What runs where: a row for each resource, a column for each node. It is drawn once; after that only what has changed
// is touched, so that a thousand resources stay at hand.

import { h, icon, roam, write } from './dom.js';
import { ofNode, ofResource, span } from './words.js';

// From so many on, a group that is well shows itself as one line.
const many = 60;

// Pixels: a picture that is not as wide, or has thinner columns, tells the places in words.
const leastWidth = 640;
const leastColumn = 15;

/** A live picture. `open` is called with the name of what somebody wants to know more about. */
export class Picture {
  #rows = new Map();
  #closed = new Map();
  #filter = '';
  #status = null;
  #shape = '';
  #width = 0;
  #age = 0;

  constructor(open) {
    this.heads = h('div', { class: 'heads', 'aria-hidden': 'true' });
    this.stripes = h('div', { class: 'stripes', 'aria-hidden': 'true' });
    this.list = h('ul', { class: 'rows', 'aria-label': 'Resources' });
    this.none = h('p', { class: 'soft none' });
    this.element = h('div', { class: 'picture' }, this.heads, this.stripes, this.list, this.none);
    roam(this.list, '.name');
    new ResizeObserver(([{ contentRect }]) => {
      this.#width = contentRect.width;
      this.#fit();
    }).observe(this.element);
    this.list.addEventListener('click', event => {
      const row = event.target.closest('.row');
      if (event.target.closest('.fold')) {
        this.#closed.set(row.dataset.id, !this.#isClosed(this.#rows.get(row.dataset.id).resource));
        this.show(this.#status);
      } else if (row && !getSelection().toString()) {
        open(row.dataset.id);
      }
    });
  }

  /** Shows only what has this text in its name, state or nodes. */
  filter(text) {
    this.#filter = text.trim().toLowerCase();
    this.show(this.#status);
  }

  /** Advances the "since" column by the seconds that have passed since the status arrived. */
  age(seconds) {
    this.#age = Math.floor(seconds);
    for (const row of this.#rows.values()) {
      write(row.since, this.#since(row.resource));
    }
  }

  #since({ sinceSeconds }) {
    return typeof sinceSeconds === 'number' ? span(sinceSeconds + this.#age) : '';
  }

  /** Shows a status. */
  show(status, age = this.#age) {
    this.#status = status;
    this.#age = age;
    const places = new Map(status.nodes.map((node, index) => [node.name, index]));
    this.#columns(status.nodes);
    const wanted = this.#visible(status.resources, 0, []);
    const ids = wanted.map(row => row.resource.id).join('\n');
    for (const row of wanted) {
      this.#row(row, places);
    }
    // The order changes with the configuration, and when something is unfolded: seldom.
    if (ids !== this.#shape) {
      this.#shape = ids;
      this.list.replaceChildren(...wanted.map(row => this.#rows.get(row.resource.id).element));
      if (!this.list.querySelector('.name[tabindex="0"]')) {
        this.list.querySelector('.name')?.setAttribute('tabindex', '0');
      }
    }
    write(this.none, wanted.length > 0 ? ''
      : status.resources.length === 0 ? 'No resources are configured.' : `No resource matches "${this.#filter}".`);
  }

  #fit() {
    const column = this.#width / 2 / Math.max(1, this.#status?.nodes.length ?? 1);
    this.element.classList.toggle('narrow', this.#width < leastWidth || column < leastColumn);
  }

  #isClosed(resource) {
    return this.#closed.get(resource.id)
      ?? (this.#status.resources.length + this.#status.resources.flatMap(one => one.members).length > many
        && ofResource(resource).tone === 'good');
  }

  #visible(resources, depth, found) {
    for (const resource of resources) {
      const text = `${resource.id} ${resource.state} ${resource.on.join(' ')}`.toLowerCase();
      const inside = this.#filter ? this.#visible(resource.members, depth + 1, []) : [];
      if (!this.#filter || text.includes(this.#filter) || inside.length > 0) {
        found.push({ resource, depth });
      }
      found.push(...(this.#filter ? inside
        : this.#isClosed(resource) ? [] : this.#visible(resource.members, depth + 1, [])));
    }
    return found;
  }

  #columns(nodes) {
    const key = nodes.map(node => `${node.name} ${node.state}`).join('\n');
    if (this.heads.dataset.key === key) {
      return;
    }
    this.heads.dataset.key = key;
    this.element.style.setProperty('--nodes', Math.max(1, nodes.length));
    this.element.classList.toggle('crowded', nodes.length > 8);
    this.#fit();
    this.heads.replaceChildren(...nodes.map(node => h('span', { title: `${node.name}: ${node.state}` }, node.name)));
    this.stripes.replaceChildren(...nodes.map(node => h('i', { class: `tone-${ofNode(node).tone}` })));
  }

  #row({ resource, depth }, places) {
    const { id } = resource;
    const isClosed = this.#isClosed(resource);
    const since = this.#since(resource);
    const key = JSON.stringify([
      resource.state, resource.on, resource.promotedOn, resource.cause, since, depth, isClosed, resource.members.length,
      places.size, resource.on.map(node => places.get(node)), resource.stale, resource.down, resource.notReadyOn,
    ]);
    const known = this.#rows.get(id);
    if (known?.key === key) {
      known.resource = resource;
      write(known.since, since);
      return;
    }
    const row = known ?? this.#make(id);
    Object.assign(row, { key, resource });
    this.#rows.set(id, row);
    this.#paint(row, { depth, isClosed, since }, places);
  }

  #make(id) {
    const parts = {
      mark: h('span', { class: 'mark' }),
      label: h('span', { class: 'id' }, id),
      said: h('span', { class: 'quiet' }),
      state: h('span', { class: 'state', 'aria-hidden': 'true' }),
      track: h('span', { class: 'track', 'aria-hidden': 'true' }),
      since: h('span', { class: 'since', 'aria-hidden': 'true' }),
    };
    const name = h('button', { class: 'name', type: 'button', tabindex: '-1', 'data-key': `row ${id}`, title: id },
      parts.mark, parts.label, parts.said);
    return { ...parts, name, element: h('li', { class: 'row', 'data-id': id }, name, parts.state, parts.track, parts.since) };
  }

  #paint(row, { depth, isClosed, since }, places) {
    const { resource } = row;
    const look = ofResource(resource);
    const fold = row.element.querySelector('.fold');
    row.element.className = `row tone-${look.tone}${resource.members.length > 0 ? ' whole' : ''}`;
    row.element.style.setProperty('--depth', depth);
    row.mark.replaceChildren(icon(look.icon));
    write(row.state, resource.state);
    write(row.since, since);
    const where = resource.on.length > 0 ? ` on ${resource.on.join(', ')}` : '';
    write(row.said, `, ${resource.state}${where}${resource.cause ? `, ${resource.cause}` : ''}`);
    row.element.dataset.where = resource.on.join(', ');
    if (resource.members.length > 0) {
      const text = `${isClosed ? 'Show' : 'Hide'} the members of ${resource.id}`;
      const made = fold ?? h('button', { class: 'fold', type: 'button', tabindex: '-1' }, icon('fold'));
      made.setAttribute('aria-label', text);
      made.setAttribute('aria-expanded', String(!isClosed));
      if (!fold) {
        row.element.prepend(made);
      }
    }
    this.#chips(row, look, places);
  }

  // A chip that is there already goes to its new place, so that a move is seen.
  #chips({ track, resource }, look, places) {
    const on = resource.on.filter(node => places.has(node));
    track.querySelectorAll('.unready').forEach(chip => chip.remove());
    while (track.children.length > on.length) {
      track.lastChild.remove();
    }
    on.forEach((node, index) => {
      const isPromoted = !resource.stale && resource.promotedOn?.includes(node);
      const chip = track.children[index] ?? track.appendChild(h('i', {}));
      chip.className = `chip${isPromoted ? ' promoted' : ''}`;
      chip.style.setProperty('--at', places.get(node));
      chip.replaceChildren(icon(isPromoted ? 'star' : look.tone === 'good' ? 'check' : look.icon));
    });
    for (const node of (resource.notReadyOn ?? []).filter(name => places.has(name) && !on.includes(name))) {
      const chip = h('i', { class: 'chip unready', title: `${node} is not ready` }, icon('barred'));
      track.appendChild(chip).style.setProperty('--at', places.get(node));
    }
  }
}

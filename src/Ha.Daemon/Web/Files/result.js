// The place below a form that shows the preview of a change, and then its outcome.

import { fill, h, icon } from './dom.js';
import { Refusal } from './node.js';
import { done } from './outcome.js';

const unknownOutcome = 'The daemon did not answer, so the change may or may not have taken effect. ';

/** @param {Error} error */
export const failure = (error) => h('p', { class: 'well bad' }, icon('cross'), error.message);

/** @param {string} classes */
const unanswered = (classes) =>
  h('p', { class: `well warn ${classes}` }, icon('alert'), unknownOutcome, h('a', { href: '#state' }, 'Show the status'));

/**
 * Status 503 means that the daemon was too busy to begin. With any other from 500 on, it may have begun.
 * @param {Error} error
 */
const isRefused = (error) => error instanceof Refusal && (error.code < 500 || error.code === 503);

export class Result {
  #ticket = 0;
  #isWaiting = false;
  #describe;

  /**
   * @param {string | null} className
   * @param {(error: Error) => HTMLElement} describe Shows a refusal.
   */
  constructor(className, describe = failure) {
    this.element = h('div', { class: className, 'aria-live': 'polite' });
    this.#describe = describe;
  }

  /** Removes what is shown, and drops a preview that is still being calculated. */
  clear() {
    this.#ticket++;
    if (!this.#isWaiting) {
      fill(this.element);
    }
  }

  /** @param {() => Promise<unknown[]>} load Returns the elements of the preview. */
  async preview(load) {
    const ticket = ++this.#ticket;
    fill(this.element, h('p', { class: 'soft' }, 'Calculating the preview ...'));
    const parts = await load().catch((error) => [this.#describe(error)]);
    if (ticket === this.#ticket) {
      fill(this.element, ...parts);
    }
  }

  /**
   * Sends a change and shows its outcome. A host that has lost power closes no connection, so the wait can be long.
   * @param {() => Promise<{ outcome: string }>} send
   * @returns {Promise<any>} The reply if the change was accepted, and otherwise null.
   */
  async submit(send) {
    this.#isWaiting = true;
    const waiting = h('p', { class: 'soft', tabindex: '-1', 'data-key': 'do' }, 'Waiting for the answer ...');
    fill(this.element, waiting, unanswered('only-stale'));
    try {
      const reply = await send();
      fill(this.element, done(reply));
      return reply.outcome === 'ok' ? reply : null;
    } catch (error) {
      fill(this.element, isRefused(error) ? this.#describe(error) : unanswered(''));
      return null;
    } finally {
      this.#isWaiting = false;
    }
  }
}

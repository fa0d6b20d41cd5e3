// The sign-in form.

import { fill, h, icon } from './dom.js';
import { signIn, wasRejected } from './session.js';

/**
 * @param {HTMLElement} place
 * @param {string} help How to get access.
 * @param {() => Promise<void>} enter Called after the sign-in.
 */
export function showDoor(place, help, enter) {
  const token = h('input', {
    type: 'password',
    name: 'password',
    id: 'token',
    autocomplete: 'current-password',
    required: true,
    spellcheck: 'false',
    'aria-describedby': 'token-error token-help',
  });
  const button = h('button', { type: 'submit', class: 'main' }, 'Sign in');
  const error = h('div', { id: 'token-error', role: 'alert' });
  const ended = 'Your session has ended. The daemon has restarted, or your token has expired or was revoked.';
  const form = h(
    'form',
    { class: 'door' },
    h('h1', {}, 'Sign in'),
    error,
    h('label', { for: 'token' }, 'Token'),
    token,
    button,
    h('p', { id: 'token-help', class: 'soft' }, help),
  );
  form.addEventListener('submit', async (/** @type {Event} */ event) => {
    event.preventDefault();
    button.disabled = true;
    fill(error, h('p', { class: 'well' }, 'Signing in ...'));
    try {
      await signIn(token.value);
    } catch (refusal) {
      button.disabled = false;
      fill(error, h('p', { class: 'well bad' }, icon('cross'), refusal.message));
      token.setAttribute('aria-invalid', 'true');
      token.select();
      return;
    }
    fill(place);
    await enter();
  });
  fill(error, wasRejected && h('p', { class: 'well warn' }, icon('alert'), ended));
  fill(place, form);
  token.focus();
}

// Shortens texts that repeat a long passage, such as an agent's error message.

const leastWords = 14;

/** @param {string[]} words */
const passagesOf = (words) =>
  words.slice(leastWords - 1).map((_, at) => words.slice(at, at + leastWords).join(' ').replace(/[^\p{L}\p{N} ]/gu, ''));

export class Repeats {
  /** @type {Set<string>} */
  #seen = new Set();

  /**
   * Returns the text without the passages that were shown before, and remembers it.
   * @param {string} text
   */
  show(text) {
    const shown = this.shorten(text);
    for (const passage of passagesOf(text.split(' '))) {
      this.#seen.add(passage);
    }
    return shown;
  }

  /**
   * Returns the text without the passages that were shown before.
   * @param {string} text
   */
  shorten(text) {
    const words = text.split(' ');
    const isRepeated = words.map(() => false);
    for (const [at, passage] of passagesOf(words).entries()) {
      if (this.#seen.has(passage)) {
        isRepeated.fill(true, at, at + leastWords);
      }
    }
    // The first words of a passage stay, so that the reader can tell which one is meant.
    const isCut = (/** @type {number} */ at) => at >= 4 && isRepeated[at] && isRepeated.slice(at - 4, at + 1).every(Boolean);
    const ending = (/** @type {string} */ word) => `… [as above]${/[).,;]*$/.exec(word)[0]}`;
    return words.flatMap((word, at) => (!isCut(at) ? word : isCut(at + 1) ? [] : ending(word))).join(' ');
  }
}

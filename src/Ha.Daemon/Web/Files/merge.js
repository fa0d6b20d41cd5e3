// Compares and merges texts line by line.

/** @typedef {{ from: number, to: number, lines: string[] }} Hunk Replaces the lines from `from` up to `to`. */
/** @typedef {{ previous: Edit | null, at: number, inserted: string | null }} Edit Deletes a line if none is inserted. */

// Texts that differ in more lines count as replaced as a whole, which keeps the cost linear.
const maxEdits = 1000;

/**
 * Returns the hunks that turn one text into another (Myers, "An O(ND) Difference Algorithm and Its Variations").
 * @param {string[]} before
 * @param {string[]} after
 * @returns {Hunk[]}
 */
export function hunksOf(before, after) {
  /** @type {Map<number, { x: number, edit: Edit | null }>} The furthest point on each diagonal. */
  const reach = new Map([[1, { x: 0, edit: null }]]);
  for (let edits = 0; edits <= maxEdits; edits++) {
    for (let k = -edits; k <= edits; k += 2) {
      const inserts = k === -edits || (k !== edits && reach.get(k - 1).x < reach.get(k + 1).x);
      const start = reach.get(inserts ? k + 1 : k - 1);
      let x = inserts ? start.x : start.x + 1;
      const edit = edits === 0 ? null : { previous: start.edit, at: start.x, inserted: inserts ? after[x - k - 1] : null };
      while (x < before.length && before[x] === after[x - k]) {
        x++;
      }
      if (x >= before.length && x - k >= after.length) {
        return grouped(edit);
      }
      reach.set(k, { x, edit });
    }
  }
  return [{ from: 0, to: before.length, lines: after }];
}

/**
 * @param {Edit | null} last
 * @returns {Hunk[]}
 */
function grouped(last) {
  /** @type {Hunk[]} */
  const hunks = [];
  for (let edit = last; edit; edit = edit.previous) {
    const to = edit.inserted === null ? edit.at + 1 : edit.at;
    if (hunks[0]?.from !== to) {
      hunks.unshift({ from: to, to, lines: [] });
    }
    hunks[0].from = edit.at;
    if (edit.inserted !== null) {
      hunks[0].lines.unshift(edit.inserted);
    }
  }
  return hunks;
}

/**
 * Returns the text with the changes of both versions. Where they contradict each other, both stand between markers,
 * which are not valid HOCON.
 * @param {string} base
 * @param {string} mine
 * @param {string} theirs
 * @returns {{ text: string, conflicts: number }}
 */
export function merge(base, mine, theirs) {
  const lines = base.split('\n');
  const sides = [mine, theirs].map((text) => hunksOf(lines, text.split('\n')));
  const parts = [];
  let [done, conflicts] = [0, 0];
  for (const { from, to, hunks } of overlapsOf(sides.flat())) {
    const [own, other] = sides.map((side) => applied(lines, from, to, hunks.filter((hunk) => side.includes(hunk))));
    const isConflict = hunks.length > 1 && JSON.stringify(own) !== JSON.stringify(other);
    const agreed = sides[0].includes(hunks[0]) ? own : other;
    conflicts += Number(isConflict);
    parts.push(
      lines.slice(done, from),
      isConflict ? ['<<<<<<< your edit', ...own, '=======', ...other, '>>>>>>> the cluster'] : agreed,
    );
    done = to;
  }
  return { text: [...parts, lines.slice(done)].flat().join('\n'), conflicts };
}

/**
 * Groups the hunks that change the same lines, or begin at the same place.
 * @param {Hunk[]} hunks
 */
function overlapsOf(hunks) {
  /** @type {{ from: number, to: number, hunks: Hunk[] }[]} */
  const groups = [];
  for (const hunk of hunks.sort((a, b) => a.from - b.from)) {
    const last = groups.at(-1);
    if (last && (hunk.from < last.to || hunk.from === last.from)) {
      last.to = Math.max(last.to, hunk.to);
      last.hunks.push(hunk);
    } else {
      groups.push({ from: hunk.from, to: hunk.to, hunks: [hunk] });
    }
  }
  return groups;
}

/**
 * @param {string[]} lines
 * @param {number} from
 * @param {number} to
 * @param {Hunk[]} hunks
 */
function applied(lines, from, to, hunks) {
  const ends = [from, ...hunks.map((hunk) => hunk.to)];
  return [
    ...hunks.flatMap((hunk, index) => [...lines.slice(ends[index], hunk.from), ...hunk.lines]),
    ...lines.slice(ends.at(-1), to),
  ];
}

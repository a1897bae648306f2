// Compares two lists of lines.

/** The table of the longest common subsequence has at most so many cells. Beyond it, all of the middle counts as changed. */
const MAX_CELLS = 4_000_000;

/** A new last field gives the line before it a comma, which is no change. @param {string} line */
const essence = (line) => line.replace(/,$/, "");

/** A removed line has no new number, and an added one no old number. @param {string[]} before @param {string[]} after @returns {DiffLine[]} */
export function diff(before, after) {
  const [a, b] = [before.map(essence), after.map(essence)];
  let start = 0;
  let [endA, endB] = [a.length, b.length];
  while (start < endA && start < endB && a[start] === b[start]) start++;
  while (endA > start && endB > start && a[endA - 1] === b[endB - 1]) [endA, endB] = [endA - 1, endB - 1];
  const common = commonLengths(a.slice(start, endA), b.slice(start, endB));

  const lines = [];
  for (let i = 0, j = 0; i < a.length || j < b.length;) {
    const isOutside = i < start || (i >= endA && j >= endB);
    if (isOutside || (i < endA && j < endB && a[i] === b[j])) {
      lines.push({ text: after[j], oldNumber: ++i, newNumber: ++j });
    } else if (j >= endB || (i < endA && common(i + 1 - start, j - start) >= common(i - start, j + 1 - start))) {
      lines.push({ text: before[i], oldNumber: ++i, newNumber: 0 });
    } else {
      lines.push({ text: after[j], oldNumber: 0, newNumber: ++j });
    }
  }
  return lines;
}

/** Returns how many lines the lists have in common from two indexes on. @param {string[]} a @param {string[]} b @returns {(i: number, j: number) => number} */
function commonLengths(a, b) {
  const width = b.length + 1;
  if ((a.length + 1) * width > MAX_CELLS) return () => 0;
  const table = new Uint16Array((a.length + 1) * width);
  for (let i = a.length - 1; i >= 0; i--) {
    for (let j = b.length - 1; j >= 0; j--) {
      const at = i * width + j;
      table[at] = a[i] === b[j] ? table[at + width + 1] + 1 : Math.max(table[at + width], table[at + 1]);
    }
  }
  return (i, j) => table[i * width + j];
}

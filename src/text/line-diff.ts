/** The size of the table for the longest common subsequence. Beyond it, the changed part is shown as replaced. */
const CELLS_MAX = 25_000_000;

/** Every line of both texts, after `-` if it was removed, `+` if it was added, and a space otherwise. */
export function editScript(old: readonly string[], now: readonly string[]): readonly string[] {
  // The comma that a line gains when another is added after it is not a change.
  const [left, right] = [old, now].map((lines) => lines.map((line) => line.replace(/,$/, ''))) as [
    string[],
    string[],
  ];
  let start = 0;
  while (start < left.length && left[start] === right[start]) start++;
  let [leftEnd, rightEnd] = [left.length, right.length];
  while (Math.min(leftEnd, rightEnd) > start && left[leftEnd - 1] === right[rightEnd - 1]) {
    leftEnd--;
    rightEnd--;
  }
  const width = rightEnd - start + 1;
  const cells = width * (leftEnd - start + 1);
  const common = new Uint16Array(cells <= CELLS_MAX ? cells : 0);
  const cell = (row: number, column: number): number => (row - start) * width + column - start;
  const length = (row: number, column: number): number => common[cell(row, column)] ?? 0;
  for (let row = leftEnd - 1; common.length > 0 && row >= start; row--) {
    for (let column = rightEnd - 1; column >= start; column--) {
      common[cell(row, column)] =
        left[row] === right[column]
          ? length(row + 1, column + 1) + 1
          : Math.max(length(row + 1, column), length(row, column + 1));
    }
  }
  const lines = now.slice(0, start).map((line) => ` ${line}`);
  for (let [row, column] = [start, start]; row < leftEnd || column < rightEnd; ) {
    if (row < leftEnd && column < rightEnd && left[row] === right[column]) {
      lines.push(` ${now[column++]}`);
      row++;
    } else if (column === rightEnd || (row < leftEnd && length(row + 1, column) >= length(row, column + 1))) {
      lines.push(`-${old[row++]}`);
    } else lines.push(`+${now[column++]}`);
  }
  return lines.concat(now.slice(rightEnd).map((line) => ` ${line}`));
}

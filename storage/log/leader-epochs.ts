/** The terms that have entries, ascending, and where each begins. */
export interface LeaderEpoch {
  readonly epoch: number;
  readonly startOffset: number;
  readonly startIndex: number;
}

/**
 * Adds an entry of `epoch`. A new epoch gets a new array of exact size: an array that grows has room for 17.
 */
export function withEpoch(
  epochs: LeaderEpoch[],
  epoch: number,
  startOffset: number,
  startIndex: number,
): LeaderEpoch[] {
  const isKnown = epochs.at(-1)?.epoch === epoch;
  return isKnown ? epochs : epochs.concat({ epoch, startOffset, startIndex });
}

/** Removes epochs that begin at `index` or later. */
export function truncateEpochs(epochs: LeaderEpoch[], index: number): void {
  while (epochs.length > 0 && epochs[epochs.length - 1]!.startIndex >= index) epochs.pop();
}

/** Removes epochs that end below `firstIndex`; the first one that is left begins there. */
export function trimEpochs(epochs: LeaderEpoch[], firstIndex: number, firstOffset: number): void {
  epochs.splice(0, countUpTo(epochs, 'startIndex', firstIndex) - 1);
  const first = epochs[0];
  if (first !== undefined && first.startIndex < firstIndex) {
    epochs[0] = { epoch: first.epoch, startOffset: firstOffset, startIndex: firstIndex };
  }
}

/** The epoch of `index`, or undefined if all epochs begin after it. */
export function epochAtIndex(epochs: readonly LeaderEpoch[], index: number): number | undefined {
  const last = epochs.at(-1);
  return (last !== undefined && last.startIndex <= index ? last : lastFrom(epochs, 'startIndex', index))
    ?.epoch;
}

/** The epoch of the batch at `offset`, or undefined if all epochs begin after it. */
export const epochAtOffset = (epochs: readonly LeaderEpoch[], offset: number): number | undefined =>
  lastFrom(epochs, 'startOffset', offset)?.epoch;

/** The first epoch that is higher than `epoch`. */
export const epochAfter = (epochs: readonly LeaderEpoch[], epoch: number): LeaderEpoch | undefined =>
  epochs[countUpTo(epochs, 'epoch', epoch)];

const lastFrom = (
  epochs: readonly LeaderEpoch[],
  start: keyof LeaderEpoch,
  value: number,
): LeaderEpoch | undefined => epochs[countUpTo(epochs, start, value) - 1];

function countUpTo(epochs: readonly LeaderEpoch[], field: keyof LeaderEpoch, value: number): number {
  let low = 0;
  let high = epochs.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (epochs[middle]![field] <= value) low = middle + 1;
    else high = middle;
  }
  return low;
}

/**
 * Without a committed offset, only the consumer knows where it has begun: its `auto.offset.reset` may skip the whole log, or
 * none of it. The lag is then a range.
 *
 * @param lag  Of the partitions with an offset; null if there are none.
 * @param uncommitted  The offsets in the others.
 */
export function lagRange(
  lag: number | null,
  uncommitted: number,
  format: (count: number) => string = String,
): string | null {
  if (uncommitted === 0) return lag === null ? null : format(lag);
  return `${format(lag ?? 0)} to ${format((lag ?? 0) + uncommitted)}`;
}

/** Work that may grow with the stored state, though not faster than it. The rest of such a row still must not. */
export interface Exception {
  readonly rows: RegExp;
  /** Matches `FILE FUNCTION`, or `disk` for the bytes read and written. */
  readonly work: RegExp;
  /** The limit for the whole row, if the work grows more slowly than the state. */
  readonly ratioMax?: number;
  readonly reason: string;
}

export const exceptions: readonly Exception[] = [
  { rows: /^start with live state$/, work: /./, reason: 'a start loads the live state' },
  {
    rows: /^(ListGroups|ListTransactions|DescribeProducers of the aged partition)$/,
    work: /^(src|protocol)/,
    reason: 'the response lists the state',
  },
  {
    rows: /^group expiry$/,
    work: /^(src|raft)/,
    reason: 'expiry depends on the state of each group, so the sweep visits all, in slices',
  },
  {
    rows: /in a long segment$/,
    work: /^storage.(read|format)|crc32c|assert/,
    ratioMax: 4,
    reason: 'a binary search of the row file',
  },
  {
    rows: /^(checkpoint|compaction of a small topic|Produce to a new segment)$/,
    work: /chunk|crc32c|producer-snapshot|writeInt64|encodeL(og|ist)/,
    reason: 'a saved state lists and checksums its chunks, each of which has 16 to 256 items',
  },
];

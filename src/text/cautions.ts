/** What a remedy that cannot be undone loses. Each sentence follows the harmless remedy. */

export const ABORT_CAUTION =
  "An abort discards the transaction's records for good. Restore a processor that resumes its transactions, such as Flink, instead: it does not write them again.";

export const SEEK_CAUTION =
  'Moving a group forward skips records, and moving it back repeats them, so do that only if the application can accept it.';

export const NEW_GROUP_CAUTION =
  'A new group has no offsets, so it skips or repeats records unless you set them first (see `pyralog group seek --help`).';

export const SNAPSHOT_CAUTION =
  'The connector loses its position and reads its whole source again, so consumers receive every row once more. Rows that were deleted since its last position get no event: they stay in the topics, and in whatever consumers have built from them.';

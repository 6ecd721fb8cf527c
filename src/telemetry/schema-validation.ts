/** Counters of schema validation. A topic has none until one of its batches fails. */

export class SchemaValidationCounts {
  /** Records that failed, whether they were rejected or only counted. */
  readonly invalid = { key: 0, value: 0 };
  rejectedBatches = 0;
  /** Batches that could not be checked, because the registry was out of reach. */
  unavailableBatches = 0;
}

/**
 * The producer id that all standalone registries share, far above the ids that brokers assign. Its sequence is the
 * condition of their appends, so a broker must never store two of its batches with the same sequence.
 */
export const REGISTRY_PRODUCER_ID = 2 ** 52 + 8081;

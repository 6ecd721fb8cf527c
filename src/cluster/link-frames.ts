/**
 * Kinds of the frames that follow a hello, next to those of `message-codec.ts`. A
 * number never changes its meaning.
 */
export const FrameKind = {
  /** Number of the receiver's link that the sender hears, 0 for none. */
  heartbeat: 16,
  /** Assigns a number to the log of a partition. */
  log: 17,
  told: 18,
  request: 19,
  response: 20,
  /** The receiver has no handler for the topic, because its version does not know it. */
  noResponse: 21,
  /** A new hello, with changed fields. */
  hello: 22,
  /** The sender has not heard the receiver for the silence limit, and gives up the link. */
  farewell: 23,
} as const;

/** Limit for log numbers on one link; after the last one, numbering starts again. */
export const LOGS_MAX = 1 << 20;

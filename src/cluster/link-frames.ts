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
  /** A part of a frame: its lane, 1 for the first part, and the bytes. */
  piece: 24,
} as const;

/** The kind of the one Raft message that carries entries. */
export const APPEND_KIND = 5;

/** Limit for log numbers on one link; after the last one, numbering starts again. */
export const LOGS_MAX = 1 << 20;

/** Each lane has at most one incomplete frame. */
export const LANE_COUNT = 8;

/** The topic of the requests that are the marks of a `SendWindow`. The response has the receiver's time. */
export const MARK_TOPIC = 'mark';

export type BodyFlow = 'copies' | 'clients';

/** The topics whose bodies wait for the window, as record batches do. All others may overtake them. */
export const BULK_TOPICS: ReadonlyMap<string, BodyFlow> = new Map([
  ['partition.rebuild', 'copies'],
  ['rest-consumer', 'clients'],
  ['tunnel-to-acceptor', 'clients'],
  ['tunnel-to-opener', 'clients'],
]);

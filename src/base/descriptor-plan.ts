/** Divides the file descriptors of a broker, so that clients cannot take those of the storage or of other brokers. */

export interface DescriptorPlan {
  readonly segmentFiles: number;
  /** The journal, small files and directories, links between brokers, and the connections of mirrors. */
  readonly ownCount: number;
  /** Kafka clients that are served whatever the other parts use. See `DescriptorLedger`. */
  readonly connections: number;
  /** Kafka connections above a limit, which wait or may turn out to be other brokers. */
  readonly heldConnections: number;
  readonly adminConnections: number;
  /** For each of the schema registry and the HTTP API. */
  readonly apiConnections: number;
}

/** Segment files get more than a quarter only if this many descriptors remain, enough for 10,000 clients. */
const PLENTY_COUNT = 12_288;

const bounded = (count: number, min: number, max: number): number =>
  Math.floor(Math.min(Math.max(count, min), max));

/** @param count  The broker's descriptors, or Infinity. Below 128 the parts may add up to more. */
export function planDescriptors(count: number, apiPortCount = 0): DescriptorPlan {
  // Opening and closing a file takes longer than writing a batch, so thousands of logs are faster with their files open.
  const segmentFiles = bounded(Math.max(count / 4, count - PLENTY_COUNT), 8, 20_000);
  const ownCount = bounded(count / 12, 48, 512);
  const heldConnections = bounded(count / 16, 8, 1_280);
  const adminConnections = bounded(count / 24, 12, 384);
  const leftCount = count - segmentFiles - ownCount - heldConnections - adminConnections;
  const apiConnections = bounded(leftCount / 4, 6, 3_072);
  const connections = bounded(leftCount - apiPortCount * apiConnections, 8, 2 ** 31 - 1);
  return { segmentFiles, ownCount, connections, heldConnections, adminConnections, apiConnections };
}

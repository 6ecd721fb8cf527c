/**
 * What brokers exchange to compare the state that replicas derive from their logs, and the findings about it. Brokers
 * of several versions exchange these pages, so a change of their meaning needs a new request.
 */
import type { Step } from '../../../protocol/batch';
import type { VerifyFinding } from '../../telemetry/reports';
import type { BatchInfo, ProducerEntry } from '../producers/producer-entry';

export interface NoPage {
  readonly failure: 'damaged' | 'unavailable';
  /** A clause about the node. */
  readonly reason: string;
  /** The same request is likely to succeed in a moment. */
  readonly isBrief?: boolean;
}

export const unavailable = (reason: string): NoPage => ({ failure: 'unavailable', reason });

export const CHANGING = unavailable('its log is being truncated or replaced');

/** Where a replica stood when it had read a page. */
export interface ReplicaPosition {
  /** Changes when the log is opened or replaced. Only then can a removed record return. */
  readonly opening: string;
  readonly appliedIndex: number;
  readonly startOffset: number;
  /** Compaction may have removed records before this offset. */
  readonly compactedOffset: number;
  readonly lastStableOffset: number;
  readonly highWatermark: number;
}

export interface Contradiction {
  readonly offset: number;
  readonly reason: string;
}

/** A marker, or a transactional batch whose records the replica takes for committed. */
export type TransactionItem = readonly [
  offset: number,
  producerId: number,
  kind: 'records' | 'commit' | 'abort',
];

/** A producer's batch, or the cutoff of an expiry. */
export type ProducerChange = readonly [index: number, change: BatchInfo | number];

/** A committed record with a key: its offset as a double, 1 if it has a value, and the hash of its key. */
export const KeyRow = { hasValueAt: 8, hashAt: 9, hashSizeBytes: 16, sizeBytes: 25 } as const;

/** Every end is exclusive. */
export interface StatePages {
  transactions: {
    /** `isPlain`: the log is known to have no transactional batch. */
    query: { fromOffset: number; isPlain: boolean };
    page: { items: TransactionItem[]; endOffset: number; contradiction: Contradiction | null };
  };
  producers: {
    query: { fromId: number };
    /** The entries have only their last batch. `endId` is null on the last page. */
    page: { entries: ProducerEntry[]; endId: number | null };
  };
  changes: { query: { fromIndex: number }; page: { changes: ProducerChange[]; endIndex: number } };
  /** The rows are in base64. */
  keys: { query: { fromOffset: number }; page: { rows: string; endOffset: number } };
}

export type StateKind = keyof StatePages;
export type StateQuery = { [Kind in StateKind]: { kind: Kind } & StatePages[Kind]['query'] }[StateKind];
export type StatePage<Kind extends StateKind = StateKind> = StatePages[Kind]['page'] & {
  readonly position: ReplicaPosition;
  readonly readBytes: number;
};

/** The replicas of one partition, as a comparison sees them. */
export interface Replicas {
  /** Throws if the node cannot deliver the page. The comparison then starts again without that node. */
  read<Query extends StateQuery>(nodeId: number, query: Query): Generator<Step, StatePage<Query['kind']>>;
  /** A check adds a message here if a limit keeps it from finishing. */
  readonly unchecked: string[];
  /** The highest values in any page so far. */
  readonly highest: Pick<ReplicaPosition, 'startOffset' | 'compactedOffset' | 'lastStableOffset'>;
}

export const nodeNames = (nodeIds: readonly number[]): string =>
  `${nodeIds.length === 1 ? 'node' : 'nodes'} ${nodeIds.join(', ')}`;

export function omissionFinding(nodeId: number, { failure, reason }: NoPage): VerifyFinding {
  const subject =
    failure === 'damaged' ? `the replica on node ${nodeId} is damaged` : `node ${nodeId} was not compared`;
  return { kind: failure, nodeIds: [nodeId], message: `${subject}: ${reason}` };
}

export const differenceFinding = (
  groups: number[][],
  details: Pick<VerifyFinding, 'message' | 'offset' | 'subject'>,
): VerifyFinding => ({ kind: 'different', nodeIds: groups.flat(), ...details, groups });

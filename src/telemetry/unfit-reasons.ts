/** Why a broker is unfit to lead and to serve clients. Brokers and their tools exchange these names. */

/** Each text follows a subject such as "Broker 2". */
export const unfitTexts = {
  'disk-full': 'has a full disk',
  'disk-failed': 'has a failed disk',
  'disk-stalled': 'has a stalled disk',
  isolated: 'is cut off from the controller',
  fenced: 'is fenced by the controller',
  stopping: 'is shutting down',
} as const;

export type UnfitReason = keyof typeof unfitTexts;
export type DiskFault = Exclude<UnfitReason, 'isolated' | 'fenced' | 'stopping'>;

/** What a broker knows about its own fitness and that of the others. */
export interface FitnessView {
  /** Why this node is unfit; null if it is fit. */
  readonly reason: UnfitReason | null;
  /** Another broker may have newer metadata, so clients should get theirs from there. */
  readonly isOutdated: boolean;
  /** Clients are better served by another broker. That is not so if all disks are full, for example. */
  readonly shouldBeAvoided: boolean;
  /** Another broker that is connected and fit, or -1. */
  readonly fitBrokerId: number;
  /** null if the node is fit, or if nothing is known about it. */
  reasonOf(nodeId: number): UnfitReason | null;
  /** Whether two nodes are connected, as far as this one knows. */
  reaches(fromId: number, toId: number): boolean;
  /** Whether a peer of this node reaches `nodeId`. */
  isReachedByPeer(nodeId: number): boolean;
}

export const unfitMessage = (nodeId: number, reason: UnfitReason): string =>
  `Broker ${nodeId} is unfit: it ${unfitTexts[reason]}`;

export const isUnfitReason = (value: unknown): value is UnfitReason =>
  typeof value === 'string' && Object.hasOwn(unfitTexts, value);

/** A graceful shutdown is routine, and must raise no alarm. */
export const isFault = (reason: string | null): boolean => reason !== null && reason !== 'stopping';

export const cannotWrite = (reason: string | null): reason is DiskFault =>
  reason === 'disk-full' || reason === 'disk-failed' || reason === 'disk-stalled';

/** Whether the broker may miss changes of the metadata. A full disk still stores them. */
export const isOutdated = (reason: UnfitReason | null): boolean => isFault(reason) && reason !== 'disk-full';

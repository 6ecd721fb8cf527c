/** What one broker measures of a running mirror. */
export interface MirrorMetrics {
  readonly mirror: string;
  /** Topics and groups that cannot be copied. Only the broker that copies them counts them. */
  readonly problemCount: number;
  /** Failed attempts to copy topics and groups. */
  readonly errorCount: number;
  /** Those that this broker leads. */
  readonly partitions: readonly MirroredPartitionMetrics[];
}

export interface MirroredPartitionMetrics {
  readonly topic: string;
  readonly partition: number;
  readonly state: 'copying' | 'waiting' | 'stopped';
  /** null before the first successful fetch. */
  readonly lastFetch: { readonly lag: number; readonly ageMs: number } | null;
  readonly errorCount: number;
}

/** The cleanup settings of one partition over time. `SettingsWatch` supplies them; without it, everything is allowed. */

/** In milliseconds: Infinity without retention, and -Infinity with a limit on the size. */
export function retentionMsOf(setting: (key: string) => string | undefined): number {
  if (Number(setting('retention.bytes')) >= 0) return Number.NEGATIVE_INFINITY;
  const retentionMs = Number(setting('retention.ms'));
  return retentionMs >= 0 ? retentionMs : Number.POSITIVE_INFINITY;
}

export class SettingsModel {
  /** For each retention, the end offset of the last metadata that had it. */
  private readonly retentions = new Map<number, number>();
  private compactedUntil = -1;
  /** No metadata before `metadataOffset` applies to the records from `offset` on. In ascending order. */
  private readonly bounds: { readonly offset: number; readonly metadataOffset: number }[] = [];

  saw(configs: ReadonlyMap<string, string>, metadataOffset: number): void {
    const policy = configs.get('cleanup.policy') ?? 'delete';
    if (policy.includes('compact')) this.compactedUntil = Math.max(this.compactedUntil, metadataOffset);
    if (!policy.includes('delete')) return;
    const retentionMs = retentionMsOf((key) => configs.get(key));
    this.retentions.set(retentionMs, Math.max(this.retentions.get(retentionMs) ?? 0, metadataOffset));
  }

  knownFrom(offset: number, metadataOffset: number): void {
    const last = this.bounds.at(-1);
    if (last === undefined || metadataOffset > last.metadataOffset)
      this.bounds.push({ offset: Math.max(offset, last?.offset ?? 0), metadataOffset });
  }

  /** The offsets of a restored cluster say nothing about the earlier ones. */
  forget(): void {
    this.retentions.clear();
    this.compactedUntil = -1;
    this.bounds.length = 0;
  }

  /** The shortest retention that may delete this record. */
  retentionMsAt(offset: number): number {
    const since = this.metadataOffsetAt(offset);
    if (since < 0) return Number.NEGATIVE_INFINITY;
    return Math.min(...[...this.retentions].flatMap(([ms, until]) => (until >= since ? ms : [])));
  }

  mayCompactAt(offset: number): boolean {
    return this.compactedUntil >= this.metadataOffsetAt(offset);
  }

  private metadataOffsetAt(offset: number): number {
    return this.bounds.findLast((bound) => bound.offset <= offset)?.metadataOffset ?? -1;
  }
}

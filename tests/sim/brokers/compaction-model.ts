/** What compaction may remove from one partition, and the table that must remain. */
import { check } from '../violation';
import type { Transaction } from './transactions';

export interface SentRecord {
  readonly name: string;
  readonly key: string | null;
  readonly timestamp: number;
  readonly isTombstone: boolean;
  readonly transaction: Transaction | null;
  /** The highest at which it was acknowledged or read; null if it may be anywhere, or nowhere. */
  offset: number | null;
  /** It was sent again, and its producer may have expired in between. */
  mayRepeat: boolean;
}

const isCommitted = ({ transaction }: SentRecord): boolean => transaction?.isCommitted ?? true;

const mayReplace = (record: SentRecord, offset: number): boolean =>
  record.transaction?.isAborted !== true &&
  (record.offset === null || record.mayRepeat || record.offset > offset);

export class CompactionModel {
  private readonly byKey = new Map<string, SentRecord[]>();

  constructor(private readonly cleanup: { readonly mayDropTombstones: boolean }) {}

  add(record: SentRecord): void {
    if (record.key === null) return;
    const versions = this.byKey.get(record.key);
    if (versions === undefined) this.byKey.set(record.key, [record]);
    else versions.push(record);
  }

  remove(record: SentRecord): void {
    const versions = record.key === null ? [] : this.byKey.get(record.key)!;
    versions.splice(versions.indexOf(record), 1);
  }

  mayRemove(record: SentRecord, offset: number): boolean {
    if (record.key === null || !isCommitted(record)) return true;
    if (record.isTombstone && this.cleanup.mayDropTombstones) return true;
    return this.byKey.get(record.key)!.findLast((other) => mayReplace(other, offset)) !== undefined;
  }

  /** @param table  The offset of each key's last record, for a consumer of committed records from `startOffset` on. */
  checkTable(where: string, table: ReadonlyMap<string, number>, startOffset: number): void {
    for (const [key, versions] of this.byKey) {
      const found = table.get(key);
      for (const record of versions) {
        const { isTombstone, name, offset } = record;
        if (offset === null || offset < startOffset || !isCommitted(record)) continue;
        check(
          found === undefined
            ? this.cleanup.mayDropTombstones &&
                (isTombstone || versions.some((other) => other.isTombstone && mayReplace(other, offset)))
            : found >= offset,
          () =>
            `table: ${where}: key ${key} ends at offset ${found ?? 'none'}, but ${name} was committed at ${offset}`,
        );
      }
    }
  }
}

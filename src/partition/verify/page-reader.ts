/** Reads pages of checksums from the replicas of this broker. */
import type { Step } from '../../../protocol/batch';
import { type LogEntry, type LogKey, OffsetOutOfRangeError } from '../../../storage';
import type { Host } from '../../host/host';
import { isDamage } from '../errors';
import type { PartitionReplica } from '../replica/partition';
import { type Checksum, entryChecksum, type Page, recordChecksums } from './checksums';

const READ_SIZE_BYTES = 1 << 20;
const ENTRIES_PER_PAGE = 2_048;
/** Bounds the memory of verifications, also while the disk does not complete its reads. */
const READS_MAX = 4;

export interface PageRequest {
  readonly key: LogKey;
  readonly fromIndex: number;
  /** Requests the checksums of the records in this range instead of those of entries. */
  readonly records?: { readonly fromOffset: number; readonly endOffset: number };
}

export interface ReplicaPage<Item extends Checksum = Checksum> extends Page<Item> {
  /** The first entry that the replica does not know to be committed. */
  readonly uncommittedIndex: number;
  readonly isLeader: boolean;
  /** Where the replica ends, as a clause. */
  readonly state: string;
}

export interface NoPage {
  readonly failure: 'damaged' | 'unavailable' | 'unsupported';
  /** A clause about the node. */
  readonly reason: string;
}

export const unavailable = (reason: string): NoPage => ({ failure: 'unavailable', reason });

const CHANGING = unavailable('its log is being truncated or replaced');

type PageDone = (page: ReplicaPage | NoPage) => void;

export class PageReader {
  readonly #host: Pick<Host, 'codecs' | 'endOfTurn'>;
  readonly #find: (key: LogKey) => PartitionReplica | undefined;
  #readCount = 0;

  constructor(host: Pick<Host, 'codecs' | 'endOfTurn'>, find: (key: LogKey) => PartitionReplica | undefined) {
    this.#host = host;
    this.#find = find;
  }

  /** `done` may be called before this returns. */
  read(request: PageRequest, done: PageDone): void {
    const replica = this.#find(request.key);
    if (replica === undefined) return done(unavailable('it has no replica'));
    const damage = replica.log.quarantine?.reason ?? replica.membership.damage;
    if (damage !== null) return done({ failure: 'damaged', reason: damage });
    if (replica.membership.member?.isPaused === true) return done(CHANGING);
    if (this.#readCount === READS_MAX)
      return done(unavailable(`its disk is busy with ${READS_MAX} other reads for verifications`));
    this.#readCount++;
    this.#run(this.#page(replica, request), (page) => {
      this.#readCount--;
      done(page);
    });
  }

  #run(steps: Generator<Step, ReplicaPage | NoPage>, done: PageDone): void {
    const next = steps.next();
    const resume = (): void => this.#host.endOfTurn(() => this.#run(steps, done));
    if (next.done === true) done(next.value);
    else if (next.value === undefined) resume();
    else next.value(resume);
  }

  *#page(
    replica: PartitionReplica,
    { fromIndex, records }: PageRequest,
  ): Generator<Step, ReplicaPage | NoPage> {
    const { appliedIndex } = replica.membership;
    const { fault, highWatermark, isReady, log } = replica;
    const { compacted, firstIndex } = log;
    const endIndex = Math.min(appliedIndex, log.lastIndex) + 1;
    const startIndex = Math.max(fromIndex, firstIndex);
    const state = `its replica is behind, at offset ${highWatermark}${fault === null ? '' : ` (${fault})`}`;
    const about = { uncommittedIndex: appliedIndex + 1, isLeader: isReady, state };
    try {
      const read = startIndex < endIndex ? yield* readEntries(replica, startIndex) : [];
      const entries = read.filter(({ index }) => index < endIndex).slice(0, ENTRIES_PER_PAGE);
      // A compaction may have ended during the read.
      const removed = log.compacted.index > compacted.index ? log.compacted : compacted;
      if (records === undefined) {
        const end = (entries.at(-1)?.index ?? Math.min(removed.index, endIndex - 1)) + 1;
        return { ...about, items: entries.map(entryChecksum), end, completeFrom: removed.index + 1 };
      }
      const wanted = entries.filter(({ baseOffset }) => baseOffset < records.endOffset);
      const page =
        wanted.length === 0
          ? { items: [], end: records.endOffset }
          : yield* recordChecksums(wanted, records.fromOffset, this.#host.codecs);
      return { ...about, ...page, completeFrom: removed.nextOffset };
    } catch (error) {
      if (error instanceof OffsetOutOfRangeError) return CHANGING;
      const { message } = error as Error;
      if (!isDamage(error as Error)) return unavailable(`its log cannot be read: ${message}`);
      replica.membership.onUnreadable(error as Error, null);
      return { failure: 'damaged', reason: message };
    }
  }
}

function* readEntries({ log }: PartitionReplica, fromIndex: number): Generator<Step, readonly LogEntry[]> {
  const result = { error: null as Error | null, entries: [] as readonly LogEntry[] };
  log.closeFilesOf(fromIndex);
  yield (resume) =>
    log.readEntries(fromIndex, READ_SIZE_BYTES, (error, entries) => {
      Object.assign(result, { error, entries });
      resume();
    });
  if (result.error !== null) throw result.error;
  return result.entries;
}

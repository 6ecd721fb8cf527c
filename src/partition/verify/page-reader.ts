/**
 * Reads pages from the replicas of this broker, a limited number at a time. The newest entries come from memory while
 * the store still holds them, so their copy in the journal is checked only by `pyralog log verify`.
 */
import { isTransactional, type Step } from '../../../protocol/batch';
import { EntryKind, type LogEntry, type LogKey, OffsetOutOfRangeError } from '../../../storage';
import type { Host } from '../../host/host';
import { isDamage } from '../errors';
import type { PartitionReplica } from '../replica/partition';
import { resultOf, runSteps } from '../steps';
import {
  type Checksum,
  ENTRIES_PER_PAGE,
  entryChecksum,
  type Page,
  READ_SIZE_BYTES,
  recordChecksums,
} from './checksums';
import { CHANGING, type NoPage, type StatePage, type StateQuery, unavailable } from './pages';
import { StateReader } from './state-reader';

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
  /** For entries: whether none is a transactional batch. */
  readonly isPlain?: boolean;
}

export type StateRequest = { readonly key: LogKey } & StateQuery;

export class PageReader {
  readonly #host: Pick<Host, 'codecs' | 'endOfTurn'>;
  readonly #find: (key: LogKey) => PartitionReplica | undefined;
  readonly #states: StateReader;
  #readCount = 0;

  constructor(
    host: Pick<Host, 'codecs' | 'endOfTurn' | 'monotonic'>,
    find: (key: LogKey) => PartitionReplica | undefined,
  ) {
    this.#host = host;
    this.#find = find;
    this.#states = new StateReader(host);
  }

  /** `done` may be called before this returns. */
  read(request: PageRequest, done: (page: ReplicaPage | NoPage) => void): void {
    this.#read(request.key, (replica) => this.#page(replica, request), done);
  }

  readState(request: StateRequest, done: (page: StatePage | NoPage) => void): void {
    this.#read(request.key, (replica) => this.#states.page(replica, request), done);
  }

  #read<Result>(
    key: LogKey,
    stepsOf: (replica: PartitionReplica) => Generator<Step, Result | NoPage>,
    done: (page: Result | NoPage) => void,
  ): void {
    const replica = this.#find(key);
    if (replica === undefined) return done(unavailable('it has no replica'));
    const damage = replica.log.quarantine?.reason ?? replica.membership.damage;
    if (damage !== null) return done({ failure: 'damaged', reason: damage });
    if (replica.membership.member?.isPaused === true) return done(CHANGING);
    if (this.#readCount === READS_MAX)
      return done(unavailable(`its disk is busy with ${READS_MAX} other reads for verifications`));
    this.#readCount++;
    runSteps(this.#host, reportingErrors(replica, stepsOf(replica)), (page) => {
      this.#readCount--;
      done(page);
    });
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
    const read = startIndex < endIndex ? yield* readEntries(replica, startIndex) : [];
    const entries = read.filter(({ index }) => index < endIndex).slice(0, ENTRIES_PER_PAGE);
    // A compaction may have ended during the read.
    const removed = log.compacted.index > compacted.index ? log.compacted : compacted;
    if (records === undefined) {
      const end = (entries.at(-1)?.index ?? Math.min(removed.index, endIndex - 1)) + 1;
      const isPlain = !entries.some(
        ({ bytes, kind }) => kind === EntryKind.batch && isTransactional(bytes, 0),
      );
      return { ...about, isPlain, items: entries.map(entryChecksum), end, completeFrom: removed.index + 1 };
    }
    // Records are requested only for entries that this replica has reported, but a move may have replaced it since.
    if (fromIndex >= endIndex) return CHANGING;
    const wanted = entries.filter(({ baseOffset }) => baseOffset < records.endOffset);
    const page =
      wanted.length === 0
        ? { items: [], end: records.endOffset }
        : yield* recordChecksums(wanted, records.fromOffset, this.#host.codecs);
    return { ...about, ...page, completeFrom: removed.nextOffset };
  }
}

function* reportingErrors<Result>(
  replica: PartitionReplica,
  steps: Generator<Step, Result>,
): Generator<Step, Result | NoPage> {
  try {
    return yield* steps;
  } catch (error) {
    if (error instanceof OffsetOutOfRangeError) return CHANGING;
    const { message } = error as Error;
    if (!isDamage(error as Error)) return unavailable(`its log cannot be read: ${message}`);
    replica.membership.onUnreadable(error as Error, null);
    return { failure: 'damaged', reason: message };
  }
}

function* readEntries({ log }: PartitionReplica, fromIndex: number): Generator<Step, readonly LogEntry[]> {
  log.closeFilesOf(fromIndex);
  return yield* resultOf<readonly LogEntry[]>((done) => log.readEntries(fromIndex, READ_SIZE_BYTES, done));
}

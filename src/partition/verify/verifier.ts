/**
 * Compares the replicas of a partition, one read at a time. Any broker can do so for any partition. It keeps no state
 * between two steps: the caller passes the range that is left.
 */
import type { LogKey } from '../../../storage';
import { json, peerCall } from '../../cluster/peer-message';
import type { Peers } from '../../cluster/types';
import type { Host, Timer } from '../../host/host';
import type { VerifyFinding, VerifyRange, VerifyStep } from '../../telemetry/reports';
import type { PartitionReplica } from '../replica/partition';
import { type Checksum, comparePages, type Difference, type EntryChecksum } from './checksums';
import { type NoPage, PageReader, type PageRequest, type ReplicaPage, unavailable } from './page-reader';

/** Returns a page of checksums of the receiver's replica, for the comparison of replicas. */
export const checksumsCall = peerCall({
  name: 'partition.checksums',
  since: '0.3.0',
  request: json<PageRequest>(),
  response: json<ReplicaPage | NoPage>(),
});

const TIMEOUT_MS = 5_000;
const STEPS_MAX = 8;

export interface VerifierOptions {
  readonly host: Pick<Host, 'codecs' | 'endOfTurn' | 'monotonic'>;
  readonly nodeId: number;
  /** null: a single broker. */
  readonly peers: Pick<Peers, 'request' | 'onRequest'> | null;
  find(key: LogKey): PartitionReplica | undefined;
  /** The nodes that should have the log; none if its topic was deleted. */
  nodesOf(key: LogKey): readonly number[];
}

/** The state of one step. */
interface Progress {
  readonly key: LogKey;
  /** The nodes that have delivered every page so far. */
  readonly nodeIds: Set<number>;
  readonly findings: VerifyFinding[];
}

const contentOf = ([, , , , ofContent]: EntryChecksum): number => ofContent;

export class ReplicaVerifier {
  readonly #options: VerifierOptions;
  readonly #reader: PageReader;
  readonly #timeouts = new Set<Timer>();
  #stepCount = 0;
  #isClosed = false;

  constructor(options: VerifierOptions) {
    this.#options = options;
    this.#reader = new PageReader(options.host, (key) => (this.#isClosed ? undefined : options.find(key)));
    checksumsCall.handle(options.peers, (request, respond) => {
      if (!Number.isInteger(request.fromIndex)) throw new RangeError('invalid index');
      this.#reader.read(request, respond);
    });
  }

  close(): void {
    this.#isClosed = true;
    for (const timeout of this.#timeouts) timeout.cancel();
  }

  /** Compares the beginning of `range`. `done` may be called before this returns. */
  step(key: LogKey, range: VerifyRange, done: (step: VerifyStep) => void): void {
    const nodeIds = new Set(this.#options.nodesOf(key).toSorted((one, other) => one - other));
    const progress: Progress = { key, nodeIds, findings: [] };
    const { findings } = progress;
    const empty: VerifyStep = { replicaCount: nodeIds.size, sizeBytes: 0, findings, rest: null };
    if (nodeIds.size === 0) return done(empty);
    if (this.#stepCount === STEPS_MAX) {
      leaveOut(
        progress,
        this.#options.nodeId,
        unavailable(`it is busy with ${STEPS_MAX} other verifications`),
      );
      return done(empty);
    }
    this.#stepCount++;
    this.#compareEntries(progress, range, (result) => {
      this.#stepCount--;
      done({ ...empty, ...result });
    });
  }

  #compareEntries(progress: Progress, range: VerifyRange, done: (result: Partial<VerifyStep>) => void): void {
    const { findings, key } = progress;
    const { fromIndex } = range;
    this.#gather<EntryChecksum>(progress, { key, fromIndex }, (pages) => {
      const all = [...pages.values()];
      const endIndex = range.endIndex ?? Math.max(...all.map(({ uncommittedIndex }) => uncommittedIndex));
      if (range.endIndex === undefined && findings.length === 0 && !all.some(({ isLeader }) => isLeader)) {
        const message = 'it has no leader, so the end of its committed records is unknown';
        findings.push({ kind: 'unavailable', nodeIds: [], message });
      }
      if (fromIndex >= endIndex) return done({});
      leaveOutBehind(progress, pages, fromIndex);
      if (pages.size === 0) return done({});
      const { difference, end, rows } = comparePages(pages, contentOf);
      const copies = rows.map((row) => [...row.values()]);
      const sizeBytes = copies.flat().reduce((sum, [, , , , , length]) => sum + length, 0);
      const rewritten = copies.flatMap((each) => (new Set(each.map(contentOf)).size > 1 ? [each[0]!] : []));
      this.#compareRecords(progress, rewritten, 0, (earlier) => {
        const first = earlier ?? difference;
        if (first !== null) findings.push(differenceFinding(first));
        done({ sizeBytes, rest: first === null && end < endIndex ? { fromIndex: end, endIndex } : null });
      });
    });
  }

  /** Each replica compacts by itself, so the copies of these batches may have different subsets of the records. */
  #compareRecords(
    progress: Progress,
    batches: readonly EntryChecksum[],
    offset: number,
    done: (difference: Difference | null) => void,
  ): void {
    const next = batches.find(([, , , nextOffset]) => nextOffset > offset);
    if (next === undefined || progress.nodeIds.size < 2) return done(null);
    const [fromIndex, , baseOffset] = next;
    const [, , , endOffset] = batches.at(-1)!;
    const records = { fromOffset: Math.max(offset, baseOffset), endOffset };
    this.#gather(progress, { key: progress.key, fromIndex, records }, (pages) => {
      leaveOutBehind(progress, pages, records.fromOffset);
      const { difference, end } = comparePages(pages, ([, checksum]) => checksum);
      if (difference === null) this.#compareRecords(progress, batches, end, done);
      else done(difference);
    });
  }

  #gather<Item extends Checksum>(
    progress: Progress,
    request: PageRequest,
    done: (pages: Map<number, ReplicaPage<Item>>) => void,
  ): void {
    const nodeIds = [...progress.nodeIds];
    const responses = new Map<number, ReplicaPage | NoPage>();
    const finish = (): void => {
      const pages = new Map<number, ReplicaPage<Item>>();
      for (const nodeId of nodeIds) {
        const response = responses.get(nodeId)!;
        if ('failure' in response) leaveOut(progress, nodeId, response);
        else pages.set(nodeId, response as ReplicaPage<Item>);
      }
      done(pages);
    };
    for (const nodeId of nodeIds)
      this.#request(nodeId, request, (response) => {
        if (responses.set(nodeId, response).size === nodeIds.length) finish();
      });
  }

  #request(nodeId: number, request: PageRequest, done: (page: ReplicaPage | NoPage) => void): void {
    const { peers } = this.#options;
    const silent = unavailable('it does not respond');
    if (nodeId === this.#options.nodeId) return this.#readHere(request, done);
    if (peers === null || this.#isClosed) return done(silent);
    checksumsCall.send(peers, nodeId, request, TIMEOUT_MS, (error, page) => {
      if (error === null) done(page);
      else
        done(error.isUnsupported ? { failure: 'unsupported', reason: 'it runs an older release' } : silent);
    });
  }

  #readHere(request: PageRequest, done: (page: ReplicaPage | NoPage) => void): void {
    const finish = (page: ReplicaPage | NoPage): void => {
      timeout.cancel();
      if (this.#timeouts.delete(timeout)) done(page);
    };
    const timeout = this.#options.host.monotonic.after(TIMEOUT_MS, () =>
      finish(unavailable('its disk does not respond')),
    );
    this.#timeouts.add(timeout);
    this.#reader.read(request, finish);
  }
}

function leaveOut({ findings, nodeIds }: Progress, nodeId: number, { failure, reason }: NoPage): void {
  nodeIds.delete(nodeId);
  const subject =
    failure === 'damaged' ? `the replica on node ${nodeId} is damaged` : `node ${nodeId} was not compared`;
  findings.push({ kind: failure, nodeIds: [nodeId], message: `${subject}: ${reason}` });
}

function leaveOutBehind(progress: Progress, pages: Map<number, ReplicaPage>, position: number): void {
  for (const [nodeId, { end, state }] of pages) {
    if (end > position) continue;
    pages.delete(nodeId);
    leaveOut(progress, nodeId, unavailable(state));
  }
}

function differenceFinding({ groups, offset }: Difference): VerifyFinding {
  const names = groups.map((nodeIds) => `${nodeIds.length === 1 ? 'node' : 'nodes'} ${nodeIds.join(', ')}`);
  const message = `the replicas differ at offset ${offset}, between ${names.join(' and ')}`;
  return { kind: 'different', nodeIds: groups.flat(), message, offset, groups };
}

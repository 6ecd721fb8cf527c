/** One comparison of the transactions, producers and last values of a partition. It advances only on request. */
import type { Step } from '../../../protocol/batch';
import type { Host } from '../../host/host';
import type { VerifyFinding } from '../../telemetry/reports';
import { resultOf, runSteps } from '../steps';
import { READ_SIZE_BYTES } from './checksums';
import { compareLastValues } from './last-values';
import {
  CHANGING,
  type NoPage,
  omissionFinding,
  type Replicas,
  type StatePage,
  type StateQuery,
} from './pages';
import { compareProducers } from './producers';
import { checkTransactions } from './transactions';

/** What a request counts for, at least, against the bytes that one step may read. */
const REQUEST_BYTES = READ_SIZE_BYTES / 8;
/** With the timeout of a last request, this stays well below the time for which a client waits. */
const STEP_MS_MAX = 5_000;
const RETRIES_MAX = 20;
const RETRY_PAUSE_MS = 50;

export interface StateComparisonOptions {
  readonly host: Pick<Host, 'endOfTurn' | 'monotonic'>;
  readonly nodeIds: readonly number[];
  /** No replica has a transactional batch. */
  readonly isPlain: boolean;
  readonly mapSizeBytes: number;
  request(nodeId: number, query: StateQuery, done: (page: StatePage | NoPage) => void): void;
}

class NodeLeftOut extends Error {}

export class StateComparison implements Replicas {
  readonly findings: VerifyFinding[] = [];
  readonly unchecked: string[] = [];
  readonly highest = { startOffset: 0, compactedOffset: 0, lastStableOffset: 0 };
  readonly #options: StateComparisonOptions;
  readonly #nodeIds: Set<number>;
  readonly #openings = new Map<number, string>();
  #step = { leftBytes: 0, endMs: 0, done(_isComplete: boolean): void {} };
  #resume: () => void;

  constructor(options: StateComparisonOptions) {
    this.#options = options;
    this.#nodeIds = new Set(options.nodeIds);
    this.#resume = () => runSteps(options.host, this.#compare(), () => this.#step.done(true));
  }

  /** Reads about as much as a step of the comparison of entries. */
  step(done: (isComplete: boolean) => void): void {
    const endMs = this.#options.host.monotonic.nowMs() + STEP_MS_MAX;
    this.#step = { leftBytes: this.#nodeIds.size * READ_SIZE_BYTES, endMs, done };
    this.#resume();
  }

  *#compare(): Generator<Step, void> {
    const { isPlain, mapSizeBytes, nodeIds } = this.#options;
    for (const nodeId of nodeIds) yield* this.#attempt(checkTransactions(this, nodeId, isPlain));
    for (const compare of [compareProducers, compareLastValues]) {
      for (let isDone = false; !isDone && this.#nodeIds.size > 1;)
        isDone = yield* this.#attempt(compare(this, [...this.#nodeIds], mapSizeBytes));
    }
  }

  /** Returns false if a node was left out before the check had ended. */
  *#attempt(check: Generator<Step, VerifyFinding | null>): Generator<Step, boolean> {
    try {
      const finding = yield* check;
      if (finding !== null) this.findings.push(finding);
      return true;
    } catch (error) {
      if (error instanceof NodeLeftOut) return false;
      throw error;
    }
  }

  *read<Query extends StateQuery>(nodeId: number, query: Query): Generator<Step, StatePage<Query['kind']>> {
    let page = yield* this.#request(nodeId, query);
    for (let retries = 0; 'failure' in page; retries++) {
      if (page.isBrief !== true || retries === RETRIES_MAX) this.#leaveOut(nodeId, page);
      yield (resume) => this.#options.host.monotonic.after(RETRY_PAUSE_MS, resume);
      page = yield* this.#request(nodeId, query);
    }
    const { position } = page;
    if ((this.#openings.get(nodeId) ?? position.opening) !== position.opening)
      this.#leaveOut(nodeId, CHANGING);
    this.#openings.set(nodeId, position.opening);
    for (const name of ['startOffset', 'compactedOffset', 'lastStableOffset'] as const)
      this.highest[name] = Math.max(this.highest[name], position[name]);
    return page as StatePage<Query['kind']>;
  }

  *#request(nodeId: number, query: StateQuery): Generator<Step, StatePage | NoPage> {
    const { host, request } = this.#options;
    if (this.#step.leftBytes <= 0 || host.monotonic.nowMs() >= this.#step.endMs)
      yield (resume) => {
        this.#resume = resume;
        this.#step.done(false);
      };
    const page = yield* resultOf<StatePage | NoPage>((done) =>
      request(nodeId, query, (each) => done(null, each)),
    );
    this.#step.leftBytes -= Math.max(REQUEST_BYTES, 'failure' in page ? 0 : page.readBytes);
    return page;
  }

  #leaveOut(nodeId: number, cause: NoPage): never {
    this.#nodeIds.delete(nodeId);
    this.findings.push(omissionFinding(nodeId, cause));
    throw new NodeLeftOut();
  }
}

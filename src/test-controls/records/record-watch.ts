/** The state of one `wait-for-records`. It reads the topic again after a reset, a failover or a change of the topic. */
import { BrokerConnectionError, ResponseError } from '../../client/errors';
import { SCHEMAS_TOPIC_NAME } from '../../metadata/schemas-topic';
import { isRunning } from '../common/control-client';
import type { Operations } from '../live/operations';
import type { LoadSchemas, RecordSchemas } from './schemas';
import type { BorrowedClient, SpareClient } from './spare-client';
import { type RecordJson, TopicTail } from './topic-tail';

/** A poll ends only when all leaders have responded, so it is short in a cluster. */
const POLL_MS = { alone: 100, cluster: 5 };

export interface RecordSource {
  readonly operations: Operations;
  readonly clients: SpareClient;
  readonly loadSchemas: LoadSchemas;
  /** Changes with each reset and restore. */
  test(): number;
}

export interface RecordGoal {
  readonly topic: string;
  /** Includes `rejected`. */
  readonly count: number;
  readonly rejected: number;
  readonly isMatch: (record: RecordJson) => boolean;
}

export class RecordWatch {
  #open: { readonly client: BorrowedClient; readonly tail: TopicTail; readonly test: number } | null = null;

  constructor(
    private readonly source: RecordSource,
    private readonly goal: RecordGoal,
  ) {}

  get tail(): TopicTail | undefined {
    return this.#open?.tail;
  }

  close(hasSucceeded = false): void {
    this.#open?.client.release(hasSucceeded);
    this.#open = null;
  }

  /** Returns an `Observation`. */
  async observe(leftMs: number) {
    const { goal, source } = this;
    const { operations } = source;
    const { image } = operations.metadata;
    const topic = image.topicsByName.get(goal.topic);
    if (this.#open?.test !== source.test() || this.tail?.topic !== topic) this.close();
    if (!operations.brokers().some(isRunning)) return { holds: false, state: 'every node is stopped' };
    if (topic === undefined) return { holds: goal.count === 0, state: `there is no topic ${goal.topic}` };
    if (this.#open === null) {
      const client = source.clients.borrow();
      const tail = new TopicTail(topic, client.cluster, operations, this.#schemasOf(client), goal.isMatch);
      this.#open = { client, tail, test: source.test() };
    }
    const { tail, test } = this.#open;
    const pollMs = Math.min(Math.floor(leftMs), image.brokers.size > 1 ? POLL_MS.cluster : POLL_MS.alone);
    let problem = 'a partition has no leader';
    try {
      if (await tail.read(goal.count === 0 ? 0 : Math.max(pollMs, 0))) {
        const holds = tail.matchCount >= goal.count && test === source.test();
        return { holds, state: tail.describe(goal.rejected), hasWaited: true };
      }
    } catch (error) {
      // A failover, a reset or a stopped node may end before the timeout.
      if (!(error instanceof ResponseError || error instanceof BrokerConnectionError)) throw error;
      problem = error.message;
    }
    this.close();
    return { holds: false, state: `${problem}; ${tail.describe(goal.rejected)}` };
  }

  /** The application may register its first schema during the wait. */
  #schemasOf({ broker }: BorrowedClient): () => Promise<RecordSchemas> | null {
    const { loadSchemas, operations } = this.source;
    let loading: Promise<RecordSchemas> | null = null;
    return () => {
      if (loading === null && operations.metadata.image.topicsByName.has(SCHEMAS_TOPIC_NAME))
        loading = loadSchemas(broker);
      return loading;
    };
  }
}

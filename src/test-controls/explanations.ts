/** The command `explain`, and the explanations in the messages of waits that time out. */
import type { RunningBroker } from '../broker/broker';
import type { Cluster } from '../client/cluster';
import { type ExplainSubject, explain, explainWithProblems } from '../client/status/explain';
import { withControlClient } from './common/control-client';
import { WaitTimeoutError } from './common/errors';
import type { Faults } from './faults';
import { overview, problemSection } from './overview';
import type { RunningClients } from './running-clients';

const TIMEOUT_MS = 10_000;
/** A wait has used up its own time already. */
const AFTER_WAIT_TIMEOUT_MS = 1_000;

export interface Subject {
  readonly group?: string | undefined;
  readonly topic?: string | undefined;
  readonly transaction?: string | undefined;
  readonly disk?: boolean | undefined;
}

type LinesOf = (cluster: Cluster) => Promise<readonly string[]>;

export class Explanations {
  constructor(
    private readonly brokers: () => readonly RunningBroker[],
    private readonly faults: Faults,
    private readonly clients: RunningClients,
  ) {}

  of(subject: Subject): Promise<readonly string[]> {
    const name = (['group', 'topic', 'transaction'] as const).find((one) => subject[one] !== undefined);
    return withControlClient(this.brokers(), TIMEOUT_MS, async (cluster) => {
      if (name === undefined && subject.disk !== true) return this.#overview(cluster);
      const named = name === undefined ? {} : { [name]: String(subject[name]) };
      const about = (name === undefined ? { disk: true } : named) as ExplainSubject;
      const { lines } = await explainWithProblems(cluster, about);
      return name === 'group' || name === 'topic' ? [...lines, ...this.clients.explain(named)] : lines;
    });
  }

  /** The message of a wait for a group has its state already, and gets only what is known about the clients. */
  forGroupWait<T>(group: string, wait: Promise<T>): Promise<T> {
    return extended(wait, async () => [
      ...this.clients.explain({ group }),
      ...(await this.#afterWait(problemSection)),
    ]);
  }

  forRecordWait<T>(topic: string, wait: Promise<T>): Promise<T> {
    return extended(wait, async () => {
      const [own, all] = await Promise.all([
        this.#afterWait(async (cluster) => [
          ...(await explain(cluster, { topic })),
          ...this.clients.explain({ topic }),
        ]),
        this.#afterWait((cluster) => this.#overview(cluster)),
      ]);
      const indented = own.filter((line) => !all.includes(line)).map((line) => `  ${line}`);
      return [...(indented.length > 0 ? [`topic ${topic}:`] : []), ...indented, ...all];
    });
  }

  async #overview(cluster: Cluster): Promise<readonly string[]> {
    return [...(await overview(cluster, this.faults.list())), ...this.clients.explain({})];
  }

  /** A failure to explain must not hide the timeout. */
  #afterWait(linesOf: LinesOf): Promise<readonly string[]> {
    return withControlClient(this.brokers(), AFTER_WAIT_TIMEOUT_MS, linesOf).catch(() => []);
  }
}

const extended = <T>(wait: Promise<T>, lines: () => Promise<readonly string[]>): Promise<T> =>
  wait.catch(async (error: unknown) => {
    if (!(error instanceof WaitTimeoutError)) throw error;
    throw new WaitTimeoutError([error.message, ...(await lines())].join('\n'));
  });

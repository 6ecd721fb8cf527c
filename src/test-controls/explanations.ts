/** The command `explain`, and the explanations in the messages of waits that time out. */
import type { RunningBroker } from '../broker/broker';
import { type ExplainSubject, explain } from '../client/status/explain';
import { controlClient, runningOf } from './common/control-client';
import { WaitTimeoutError } from './common/errors';
import type { Faults } from './faults';
import { overview } from './overview';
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

export class Explanations {
  constructor(
    private readonly brokers: () => readonly RunningBroker[],
    private readonly faults: Faults,
    private readonly clients: RunningClients,
  ) {}

  async of(subject: Subject, timeoutMs = TIMEOUT_MS): Promise<readonly string[]> {
    const name = (['group', 'topic', 'transaction'] as const).find((one) => subject[one] !== undefined);
    const cluster = controlClient(runningOf(this.brokers()), timeoutMs);
    try {
      if (name === undefined && subject.disk !== true)
        return [...(await overview(cluster, this.faults.list())), ...this.clients.explain({})];
      const named = name === undefined ? {} : { [name]: String(subject[name]) };
      const lines = await explain(cluster, (name === undefined ? { disk: true } : named) as ExplainSubject);
      return name === 'group' || name === 'topic' ? [...lines, ...this.clients.explain(named)] : lines;
    } finally {
      await cluster.close();
    }
  }

  /** The message of a wait for a group has its state already, and gets only what is known about its clients. */
  forGroupWait<T>(group: string, wait: Promise<T>): Promise<T> {
    return extended(wait, async () => this.clients.explain({ group }));
  }

  forRecordWait<T>(topic: string, wait: Promise<T>): Promise<T> {
    const linesOf = (subject: Subject) => this.of(subject, AFTER_WAIT_TIMEOUT_MS).catch((): string[] => []);
    return extended(wait, async () => {
      const [own, all] = await Promise.all([linesOf({ topic }), linesOf({})]);
      const indented = own.filter((line) => !all.includes(line)).map((line) => `  ${line}`);
      return [...(indented.length > 0 ? [`topic ${topic}:`] : []), ...indented, ...all];
    });
  }
}

const extended = <T>(wait: Promise<T>, lines: () => Promise<readonly string[]>): Promise<T> =>
  wait.catch(async (error: unknown) => {
    if (!(error instanceof WaitTimeoutError)) throw error;
    throw new WaitTimeoutError([error.message, ...(await lines())].join('\n'));
  });

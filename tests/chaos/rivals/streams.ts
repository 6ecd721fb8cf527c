/**
 * Two instances of Kafka Streams add up payments with exactly-once processing. In each round one is paused inside a
 * transaction and loses its tasks to the other. It then resumes, and tries to finish that transaction.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { findGroup } from '../../../src/client/admin/group-descriptions';
import { committedOffsets } from '../../../src/client/admin/groups';
import { listTransactions } from '../../../src/client/admin/transactions';
import { pause } from '../../../src/client/cluster';
import { Producer } from '../../../src/client/produce/producer';
import { BrokerProcess } from '../../support/broker-process';
import { clusterAt, createTopic, persist } from '../clients';
import { removeMembers } from '../exactly-once/applications';
import { isDrained } from '../exactly-once/check';
import { compiled } from '../exactly-once/java';
import { ACCOUNTS, REPARTITION, STREAMS, until } from '../exactly-once/pipeline';
import { readCommitted } from './committed-records';
import type { Outcome, Scenario, Setting } from './scenario';
import { totalProblems } from './streams-check';

const PARTITIONS = 2;
/** Enough to keep a transaction open, and so few that a slow machine builds up no backlog. */
const PAYMENT_INTERVAL_MS = 30;
const SETTINGS = [
  // Every sum is forwarded, so that the output has one record for each payment.
  'statestore.cache.max.bytes=0',
  // Tasks move at once, and the instances soon learn of it.
  `acceptable.recovery.lag=${Number.MAX_SAFE_INTEGER}`,
  'heartbeat.interval.ms=500',
];

interface Instance {
  readonly clientId: string;
  readonly process: BrokerProcess;
}

export class StreamsRivals implements Scenario {
  readonly #instances = new Set<Instance>();
  #startCount = 0;
  #paymentCount = 0;
  #roundCount = 0;

  constructor(
    private readonly setting: Setting,
    private readonly wantedCount: number,
  ) {}

  async progress(): Promise<number> {
    const offsets = await persist(() => committedOffsets(this.setting.cluster, STREAMS));
    return offsets.reduce((sum, { offset, topic }) => sum + (topic === REPARTITION ? offset : 0), 0);
  }

  async run(): Promise<Outcome> {
    const { bootstrap, cluster } = this.setting;
    for (const topic of ['payments', 'totals']) await persist(() => createTopic(cluster, topic, PARTITIONS));
    const totals = await readCommitted(bootstrap, 'totals', this.#work());
    return {
      summary: `${this.#roundCount} pauses inside a transaction, ${this.#startCount} processes, ${this.#paymentCount} payments`,
      problems: totalProblems(this.#paymentCount, totals),
    };
  }

  async #work(): Promise<void> {
    let isOver = false;
    const compete = async (): Promise<void> => {
      for (; this.#roundCount < this.wantedCount || this.setting.hasFaultsLeft(); this.#roundCount++)
        await this.#round(this.#roundCount % 2 === 1);
      await this.#commits();
      isOver = true;
    };
    await Promise.all([compete(), this.#pay(() => isOver)]);
    await until('Streams to process all payments', () => isDrained(this.setting.cluster, `${STREAMS}-.*`));
    for (const { process } of this.#instances) await process.kill();
  }

  async #pay(isOver: () => boolean): Promise<void> {
    const cluster = clusterAt(this.setting.bootstrap);
    const producers = Array.from(
      { length: PARTITIONS },
      (_, partition) =>
        new Producer(cluster, {
          topic: 'payments',
          partition,
          acks: -1,
          compression: 0,
          allowAutoTopicCreation: false,
        }),
    );
    for (const producer of producers) await persist(() => producer.start());
    while (!isOver()) {
      const number = this.#paymentCount++;
      const [key, value] = [Buffer.from(`${number % ACCOUNTS}/${number}`), Buffer.from(`${number}`)];
      const producer = producers[(number % ACCOUNTS) % PARTITIONS]!;
      // Only the same list counts as a retry.
      const records = [{ timestamp: Date.now(), key, value }];
      await persist(() => producer.write(records));
      await pause(PAYMENT_INTERVAL_MS);
    }
    await cluster.close();
  }

  /**
   * @param isLate  The instance resumes only when its transaction has timed out and the other one has committed, and is
   * then replaced by a new process. Otherwise it resumes as soon as its tasks have moved, and only the group fences it.
   */
  async #round(isLate: boolean): Promise<void> {
    while (this.#instances.size < 2) this.#start();
    await this.#membersAre([...this.#instances]);
    await this.#commits();
    const paused = await until('Streams to be inside a transaction', () => this.#maybePause(), {
      intervalMs: 30,
    });
    await this.#remove(paused);
    await this.#membersAre(
      [...this.#instances].filter((one) => one !== paused),
      paused,
    );
    if (isLate) await this.#commits();
    paused.process.child.kill('SIGCONT');
    await this.#membersAre([...this.#instances]);
    if (!isLate) return;
    await paused.process.kill();
    this.#instances.delete(paused);
    await this.#remove(paused);
  }

  #start(): void {
    const { bootstrap, fail, folder, programFolder } = this.setting;
    const clientId = `instance${++this.#startCount}`;
    const process = new BrokerProcess({
      name: `Streams ${clientId}`,
      command: ['java', '-Dsurvives.timeouts=true', ...compiled(programFolder, 'PaymentTotals')],
      args: [bootstrap, join(folder, clientId), `client.id=${clientId}`, ...SETTINGS],
      logFile: join(folder, `${clientId}.log`),
    });
    this.#instances.add({ clientId, process });
    void process.exited.then(({ signal }) => {
      if (signal !== 'SIGKILL') fail(new Error(`Streams has failed\n${process.describe()}`));
    });
  }

  /** The instance is paused first, so that it cannot end the transaction that the coordinator reports. */
  async #maybePause(): Promise<Instance | null> {
    const { cluster, folder, random } = this.setting;
    const instance = random.pick([...this.#instances]);
    const file = join(folder, instance.clientId, STREAMS, 'kafka-streams-process-metadata');
    const { processId } = JSON.parse(readFileSync(file, 'utf8')) as { processId: string };
    instance.process.child.kill('SIGSTOP');
    const open = await listTransactions(cluster, { stateFilters: ['Ongoing'] }).catch(() => []);
    if (open.some(({ transactionalId }) => transactionalId.includes(processId))) return instance;
    instance.process.child.kill('SIGCONT');
    return null;
  }

  /** This saves the 45 seconds of its session timeout. */
  #remove(instance: Instance): Promise<void> {
    return removeMembers(this.setting.cluster, STREAMS, ({ clientId }) => isOf(instance, clientId));
  }

  /**
   * @param removed  A classic group stores its members when a rebalance ends, so a coordinator that takes over before that
   * has this one again. Its session would never end, because each further failover starts it again.
   */
  async #membersAre(instances: readonly Instance[], removed?: Instance): Promise<void> {
    const describe = () => findGroup(this.setting.cluster, STREAMS);
    const hasThem = async (): Promise<boolean> => {
      const { members, state } = (await describe())!;
      const isMember = (instance: Instance) => members.some(({ clientId }) => isOf(instance, clientId));
      if (removed !== undefined && isMember(removed)) await this.#remove(removed);
      return state === 'Stable' && members.length === instances.length && instances.every(isMember);
    };
    await until(`the group of ${instances.map(({ clientId }) => clientId).join(' and ')}`, hasThem, {
      state: describe,
    });
  }

  async #commits(): Promise<void> {
    const before = await this.progress();
    await until('Streams to commit', async () => (await this.progress()) > before);
  }
}

const isOf = (instance: Instance, clientId: string): boolean => clientId.startsWith(`${instance.clientId}-`);

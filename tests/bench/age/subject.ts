/** A simulated broker whose periodic tasks run only on request, and whose disk traffic is counted. */
import type { RunningBroker } from '../../../src/broker/broker';
import { roundMsFor } from '../../../src/broker/problems/client-watch';
import type { PartitionReplica } from '../../../src/partition/replica/partition';
import { ReplicatedStore } from '../../../src/services/registry/replicated/store';
import { createWorld, SimulatedMachine } from '../../sim/host';
import { decodeReply, elapse, elapseUntil, type MemoryClient } from '../../support/memory-client';
import { type SimulatedBroker, startOn } from '../../support/simulated-broker';
import { apiNamed, outcomeOf, SETTINGS } from '../scaling/target';

/** The periodic tasks, with the settings of their intervals. Each gets another interval, which identifies it. */
export const TASKS = {
  retention: 'log.retention.check.interval.ms',
  compaction: 'log.cleaner.backoff.ms',
  'producer expiry': 'producer.id.expiration.check.interval.ms',
  'group expiry': 'offsets.retention.check.interval.ms',
  'transaction timeouts': 'transaction.abort.timed.out.transaction.cleanup.interval.ms',
  'transactional id expiry': 'transaction.remove.expired.transaction.cleanup.interval.ms',
  'share snapshots': 'share.coordinator.cold.partition.snapshot.interval.ms',
  'share pruning': 'share.coordinator.state.topic.prune.interval.ms',
  'token expiry': 'delegation.token.expiry.check.interval.ms',
} as const;
/** Its interval has no setting, and depends on the number of connections. */
export const PROBLEM_ROUND = 'search for problems';
const PROBLEM_ROUND_MS = [0, 1, 2].map(roundMsFor);
export type Task = keyof typeof TASKS | typeof PROBLEM_ROUND;
const FIRST_INTERVAL_MS = 101;

const CONFIG = {
  ...Object.fromEntries(SETTINGS.map((line) => line.split(/=(.*)/, 2))),
  ...Object.fromEntries(Object.values(TASKS).map((key, at) => [key, String(FIRST_INTERVAL_MS + at)])),
  listeners: 'SASL_PLAINTEXT://127.0.0.1:9092',
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users': 'User:alice',
  // The elections that add epochs take a long simulated time.
  'connections.max.idle.ms': '86400000',
  // The scan has its own row. Its steps would otherwise be counted in whichever row is running.
  'cluster.verify.rate': '0',
  'registry.port': '0',
  'journal.file.bytes': String(4 << 20),
  'transaction.partition.verification.enable': 'false',
  // With this, the smallest run has snapshots too.
  'metadata.log.max.record.bytes.between.snapshots': '4000',
};

export class Subject {
  readonly world = createWorld(1);
  readonly machine = new SimulatedMachine(this.world);
  /** Bytes read and written, without the journal, whose files are prepared in the background. */
  diskBytes = 0;
  readonly #tasks = new Map<string, () => void>();
  #running!: SimulatedBroker;
  #client!: MemoryClient;

  get broker(): RunningBroker {
    return this.#running.broker;
  }

  get registry(): ReplicatedStore {
    const { services } = this.broker;
    services.schemaLog.registry ??= new ReplicatedStore(services);
    return services.schemaLog.registry as ReplicatedStore;
  }

  replica(topic: string): PartitionReplica {
    return this.broker.upkeep.replicas().find(({ topicName }) => topicName === topic)!;
  }

  /** Resolves when all coordinators have loaded their state. */
  async start(): Promise<void> {
    // A request that arrives in pieces takes more work.
    this.world.network.faults.fragmentRate = 0;
    this.#holdTasks();
    this.#countDiskBytes();
    this.#running = await startOn(this.world, this.machine, CONFIG);
    await this.logIn();
    for (const [keyType, key] of ['g', 'x', 'g:AAAAAAAAAAAAAAAAAAAAAQ:0'].entries())
      await this.send('FindCoordinator', 6, { keyType, coordinatorKeys: [key] });
    await this.settle();
    await this.succeed('ListGroups', 0, [{}]);
  }

  async logIn(): Promise<unknown> {
    this.#client?.close();
    this.#client = await this.#running.connect();
    return [
      await this.send('SaslHandshake', 1, { mechanism: 'PLAIN' }),
      await this.send('SaslAuthenticate', 1, { authBytes: Buffer.from('\0alice\0secret') }),
    ];
  }

  async send<Response = unknown>(name: string, version: number, body: object): Promise<Response> {
    return (await this.sendAll([[name, version, body]]))[0] as Response;
  }

  /** Pipelines the requests. */
  async sendAll(
    requests: readonly (readonly [name: string, version: number, body: object])[],
  ): Promise<unknown[]> {
    const client = this.#client;
    for (const [name, version, body] of requests) client.send(apiNamed(name).request, version, body as never);
    await elapseUntil(this.world, () => client.frames.length === requests.length || client.isClosed, 600_000);
    if (client.isClosed)
      throw new Error(`${requests[0]![0]} closed the connection: ${this.#running.lines.at(-1)}`);
    return client.frames.splice(0).map((frame, at) => {
      const [name, version] = requests[at]!;
      return decodeReply(apiNamed(name).response, version, frame);
    });
  }

  /** Throws if a response has an error. */
  async succeed(name: string, version: number, bodies: readonly object[]): Promise<void> {
    const outcome = outcomeOf(await this.sendAll(bodies.map((body) => [name, version, body])));
    if (outcome !== 'NONE') throw new Error(`${name} failed with ${outcome}`);
  }

  async until<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false;
    const settled = (): void => {
      isSettled = true;
    };
    promise.then(settled, settled);
    await elapseUntil(this.world, () => isSettled, 600_000);
    return promise;
  }

  /** Lets time pass until the disk is idle. */
  async settle(): Promise<void> {
    for (let before = -1; before !== this.diskBytes;) {
      before = this.diskBytes;
      await elapse(this.world, 120, 5);
    }
  }

  async runTask(task: Task): Promise<void> {
    await elapseUntil(this.world, () => this.#tasks.has(task), 600_000);
    const run = this.#tasks.get(task)!;
    this.#tasks.delete(task);
    run();
    await elapseUntil(this.world, () => this.#tasks.has(task), 600_000);
    await this.settle();
  }

  /** Other timers run as usual, and count in the row of an idle broker. */
  #holdTasks(): void {
    const { brokerTime, monotonic } = this.machine.host;
    const after = brokerTime.after.bind(brokerTime);
    const afterMonotonic = monotonic.after.bind(monotonic);
    const hold = (task: string, run: () => void) => {
      this.#tasks.set(task, run);
      return { cancel: () => void this.#tasks.delete(task) };
    };
    this.#tasks.clear();
    brokerTime.after = (delayMs, run, check) => {
      const task = Object.keys(TASKS)[(check?.intervalMs ?? 0) - FIRST_INTERVAL_MS];
      return task === undefined ? after(delayMs, run, check) : hold(task, run);
    };
    monotonic.after = (delayMs, run) =>
      PROBLEM_ROUND_MS.includes(delayMs) ? hold(PROBLEM_ROUND, run) : afterMonotonic(delayMs, run);
  }

  #countDiskBytes(): void {
    const { disk } = this.machine.host;
    const open = disk.open.bind(disk);
    disk.open = (path, options, done) =>
      open(path, options, (error, file) => {
        if (error !== null || /^(journal|reserve|spare)/.test(path)) return done(error, file);
        const [read, write] = [file.read.bind(file), file.write.bind(file)];
        file.read = (position, into, ...rest) => {
          this.diskBytes += into.length;
          read(position, into, ...rest);
        };
        file.write = (position, buffers, ...rest) => {
          for (const buffer of buffers) this.diskBytes += buffer.length;
          write(position, buffers, ...rest);
        };
        done(null, file);
      });
  }
}

/** Brokers in memory under real test controls, on a simulated clock and network. */

import { type RunningBroker, startBroker } from '../../../src/broker/broker';
import { defaultBrokerConfig } from '../../../src/config/broker-config';
import type { BrokerTime, Host } from '../../../src/host/host';
import type { Logger } from '../../../src/telemetry/logger';
import { TestControls } from '../../../src/test-controls/controls';
import { MemoryStorage, type TestWorld } from '../../../src/test-controls/storage';
import { MemoryDisk } from '../../../storage';
import type { Scene } from '../brokers/scene';
import { SimulatedMachine } from '../host';
import { Lifetime } from '../scheduler';

/** The controls wait by turns of the event loop, so a turn must take time. */
const TURN_MS = 0.2;

export class Site implements TestWorld {
  readonly controls: TestControls;
  readonly storages: readonly MemoryStorage[];
  brokers: readonly RunningBroker[] = [];
  /** Called before each timer of broker time. */
  onTimer: () => void = () => {};
  readonly #scene: Scene;
  readonly #hosts: readonly Host[];

  constructor(
    scene: Scene,
    readonly hasLiveClients: boolean,
  ) {
    this.controls = new TestControls((message) => scene.note(() => message), hasLiveClients);
    const { plan, world } = scene;
    this.#scene = scene;
    const lifetime = new Lifetime();
    const endOfTurn = (run: () => void): void => void world.scheduler.after(TURN_MS, lifetime, run);
    this.storages = plan.nodes.map(() => new MemoryStorage(() => new MemoryDisk(endOfTurn, 1024 ** 3)));
    this.#hosts = plan.nodes.map(({ address }) => ({
      ...new SimulatedMachine(world, { address }).host,
      endOfTurn,
    }));
  }

  /** @param rest  What else a start does while the brokers already take clients. */
  async start(rest?: () => Promise<void>): Promise<void> {
    this.brokers = await Promise.all(this.storages.map((_, index) => this.#start(index)));
    if (rest !== undefined) await rest();
    this.controls.serve(this);
    this.#watchTimers(this.brokers[0]!.services.host.brokerTime);
  }

  async restart(change: () => Promise<void>): Promise<void> {
    await Promise.all(this.brokers.map((broker) => broker.stop()));
    await change();
    this.brokers = await Promise.all(this.storages.map((_, index) => this.#start(index)));
  }

  async startNode(index: number): Promise<void> {
    this.storages[index]!.reopen();
    const started = await this.#start(index);
    this.brokers = this.brokers.with(index, started);
  }

  #start(index: number): Promise<RunningBroker> {
    const { brokerSettings, nodes } = this.#scene.plan;
    const { nodeId, port } = nodes[index]!;
    const own = { 'node.id': String(nodeId), listeners: `PLAINTEXT://:${port}` };
    return startBroker({
      host: { ...this.#hosts[index]!, disk: this.storages[index]!.disk },
      config: defaultBrokerConfig({ ...own, ...brokerSettings }),
      logger: this.#logger(nodeId),
      controls: this.controls,
    });
  }

  /** All brokers share this clock, also after restarts. */
  #watchTimers(time: BrokerTime): void {
    const after = time.after.bind(time);
    time.after = (delayMs, run, check) => {
      const watched = (): void => {
        this.onTimer();
        run();
      };
      return after(delayMs, watched, check);
    };
  }

  #logger(nodeId: number): Logger {
    const line = (first: object | string, message?: string): void =>
      this.#scene.note(() => `node ${nodeId}  ${message ?? first}`);
    const logger: Logger = { debug: () => {}, info: line, warn: line, error: line, child: () => logger };
    return logger;
  }
}

/** Random walks over two brokers of ours, for the tests of the walks themselves. */
import { Broker, type BrokerOptions } from '../../../src/embedded';
import { Connection } from '../client';
import { Report } from '../report';
import { untilCoordinators } from '../served';
import { Side } from '../side';
import { Walks } from './walk';

const equal = {
  'group.initial.rebalance.delay.ms': 0,
  'offsets.topic.num.partitions': 2,
  // Unless they are set, these depend on the time since a group's last change.
  'group.consumer.heartbeat.interval.ms': 5_000,
  'group.share.heartbeat.interval.ms': 5_000,
  'group.streams.heartbeat.interval.ms': 5_000,
  // Walks write records of other years, and may last longer than the first look at retention is away.
  'log.initial.task.delay.ms': 86_400_000,
};

/** Returns the output of a walk over two brokers, and whether it passed. */
export async function walked(
  steps: number,
  config: BrokerOptions['config'],
  walk: number | null = null,
): Promise<readonly [string, boolean]> {
  const brokers = [
    await Broker.start({ config: equal }),
    await Broker.start({ config: { ...equal, ...config } }),
  ];
  const lines: string[] = [];
  const log = jest.spyOn(console, 'log').mockImplementation((line) => void lines.push(String(line)));
  try {
    const report = new Report([], false);
    const [one, other] = brokers.map(({ port }) => ({ host: '127.0.0.1', port }));
    for (const { host, port } of [one!, other!]) await untilCoordinators(await Connection.open(host, port));
    const side = (address: { host: string; port: number }, name: string, maxWaitMs?: number): Side => {
      const dialect = { ports: [address.port], dataFolder: null, firstLeaderEpoch: 1 };
      const control = () => Promise.reject(new Error('one node stays'));
      return new Side({ addresses: [address], dialect, control }, `${name}-`, report.startMs, maxWaitMs);
    };
    const pairOf = (name: string, maxWaitMs?: number) => ({
      kafka: side(one!, name, maxWaitMs),
      ours: side(other!, name, maxWaitMs),
      restart: () => Promise.reject(new Error('nothing restarts here')),
    });
    await new Walks({ seed: 7, steps, walk }, pairOf, report).run();
    const isWell = report.finish({ isWhole: false, triplesMin: 0, withTriples: false });
    return [lines.join('\n'), isWell];
  } finally {
    log.mockRestore();
    for (const broker of brokers) await broker.stop();
  }
}

/** Starts the brokers of a cluster in one process: all or none, and on free ports if need be. */
import { MemoryDisk } from '../../storage';
import type { RunningBroker } from '../broker/broker';
import type { Listener } from '../host/host';
import { nodeHost } from '../host/node/host';

const PORT_ATTEMPTS = 5;

/** If one broker fails to start, the others are stopped again. See `BrokerOptions.abandoned`. */
export async function startTogether<Broker extends Pick<RunningBroker, 'stop'>>(
  count: number,
  start: (index: number, abandoned: Promise<never>) => Promise<Broker>,
): Promise<Broker[]> {
  // The other nodes would wait forever for one that fails to start.
  let abandon: (reason: unknown) => void = () => {};
  const abandoned = new Promise<never>((_resolve, reject) => {
    abandon = reject;
  });
  abandoned.catch(() => {});
  const starts = Array.from({ length: count }, async (_, index) => {
    try {
      return await start(index, abandoned);
    } catch (error) {
      abandon(error);
      throw error;
    }
  });
  const settled = await Promise.allSettled(starts);
  const running = settled.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []));
  if (running.length === count) return running;
  await Promise.all(running.map((broker) => broker.stop()));
  return abandoned;
}

/**
 * Finds free ports in advance, since nodes must know each other's ports before they listen. If another process takes
 * one of them meanwhile, `start` is called again with new ones.
 */
export async function onFreePorts<T>(
  count: number,
  start: (ports: readonly number[]) => Promise<T>,
): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    const ports = await freePorts(count);
    try {
      return await start(ports);
    } catch (error) {
      const isTaken = (error as { code?: unknown }).code === 'EADDRINUSE';
      if (!isTaken || attempt === PORT_ATTEMPTS) throw error;
    }
  }
}

async function freePorts(count: number): Promise<readonly number[]> {
  const { network } = nodeHost(new MemoryDisk(() => {}, 0));
  const open = Array.from(
    { length: count },
    () =>
      new Promise<Listener>((resolve, reject) => {
        network.listen(
          { host: '127.0.0.1', port: 0 },
          () => null,
          (error, listener) => (listener === null ? reject(error) : resolve(listener)),
        );
      }),
  );
  const listeners = await Promise.all(open);
  await Promise.all(listeners.map((listener) => new Promise<void>((resolve) => listener.close(resolve))));
  return listeners.map(({ port }) => port);
}

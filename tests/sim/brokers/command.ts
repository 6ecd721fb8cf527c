import type { Cluster } from '../../../src/client/cluster';
import { BrokerConnectionError, ResponseError } from '../../../src/client/errors';
import { clientOf } from '../../src/migration/common/source';
import type { SimulatedNode } from './node';
import type { Scene } from './scene';

/** Runs a command with the product's own client, through any broker that serves. Resolves to undefined if it fails. */
export async function runCommand<T>(
  { world }: Scene,
  nodes: readonly SimulatedNode[],
  command: (client: Cluster) => Promise<T>,
): Promise<T | undefined> {
  const brokers = nodes.filter(({ broker, isBroker }) => isBroker && broker !== null);
  if (brokers.length === 0) return undefined;
  const client = clientOf(world, world.random.pick(brokers).address);
  try {
    return await command(client).finally(() => client.close());
  } catch (error) {
    if (error instanceof BrokerConnectionError || error instanceof ResponseError) return undefined;
    throw error;
  }
}

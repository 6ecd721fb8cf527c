/** Clients that register versions of one subject through different brokers, often the same schema at the same time. */
import { ReplicatedStore } from '../../../src/services/registry/replicated/store';
import { RegistryError } from '../../../src/services/registry/state/errors';
import { SchemaLedger } from '../registry/ledger';
import { check } from '../violation';
import type { SimulatedNode } from './node';
import type { Scene } from './scene';

const CLIENT_COUNT = 2;
/** A client gives up on a broker that may have died. Its request may still take effect. */
const RESPONSE_MS_MAX = 1_500;

export function storeOf({ broker }: SimulatedNode): ReplicatedStore | null {
  if (broker === null) return null;
  broker.services.schemaLog.registry ??= new ReplicatedStore(broker.services);
  return broker.services.schemaLog.registry as ReplicatedStore;
}

/** Each storm has a subject and a ledger of its own, because a restore between them takes registrations back. */
export async function playRegistrars(scene: Scene, nodes: readonly SimulatedNode[]): Promise<void> {
  const { random } = scene.world;
  const brokers = nodes.filter(({ isBroker }) => isBroker);
  const subject = `contested${scene.count('contested subjects')}`;
  const ledger = new SchemaLedger('contested');
  let size = 1;

  /** False: the outcome is unknown. */
  const withStore = async (node: SimulatedNode, work: (store: ReplicatedStore) => Promise<void>) => {
    const store = storeOf(node);
    if (store === null) return false;
    const { rewinds } = scene;
    const ended = work(store).then(
      () => true,
      (error: unknown) => {
        if (!(error instanceof RegistryError) && rewinds === scene.rewinds) throw error;
        return false;
      },
    );
    return (await Promise.race([ended, scene.pause(RESPONSE_MS_MAX)])) === true;
  };
  const register = async (store: ReplicatedStore): Promise<void> => {
    if (random.chance(0.6)) size++;
    const schema = JSON.stringify({ size, name: subject, type: 'fixed' });
    const content = { schema, schemaType: 'AVRO', references: [], metadata: null, ruleSet: null } as const;
    const chosen = { id: null, version: null, isImport: false, basis: null };
    const result = await store.write({ kind: 'register', subject, content, ...chosen });
    check(result.kind === 'registered', () => `schemas: a registration gives ${JSON.stringify(result)}`);
    ledger.saw(result.id, schema, subject, result.version);
    scene.coverage.acted('rivalRegistrars', null);
  };
  const read = async (store: ReplicatedStore): Promise<void> => {
    const since = ledger.tick();
    await store.catchUp();
    ledger.checkCurrent(store.state, since, 'a broker');
  };

  while (scene.phase === 'storm') {
    const clients = Array.from({ length: CLIENT_COUNT }, async () => {
      await scene.rest(1);
      await withStore(random.pick(brokers), random.chance(0.8) ? register : read);
    });
    await Promise.all(clients);
    await scene.rest(3 * scene.plan.restMs);
  }
  for (const node of brokers) await scene.until(() => withStore(node, read));
}

/** The part of the general plan in which two clients with restricted permissions use topics and subjects that come and go. */
import { SeededRandom } from '../../random';
import type { SimulatedNode } from '../node';
import type { Plan } from '../plan';
import type { Scene } from '../scene';
import { Landlord, restrictsTenants } from './landlord';
import { type Ownership, TENANTS, type Tenant } from './ownership';
import { requestSubject } from './subject-request';
import { TopicRequest } from './topic-request';

const CHANCE = 0.25;
const PENDING_MAX = 32;
/** A tenant gives up on a request, which may still take effect. */
const RESPONSE_MS_MAX = 700;

/** All other clients pass the guards of the handlers too, but no ACL denies them anything. */
export function withTenants(plan: Plan): Plan {
  if (!new SeededRandom(plan.seed).split().split().split().chance(CHANCE)) return plan;
  return {
    ...plan,
    features: [...plan.features!, 'tenants'],
    brokerSettings: {
      ...plan.brokerSettings,
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'allow.everyone.if.no.acl.found': 'true',
      'registry.port': '0',
    },
  };
}

export async function playTenants(
  scene: Scene,
  nodes: readonly SimulatedNode[],
  ownership: Ownership,
): Promise<void> {
  // Nothing follows the metadata then.
  if (scene.isTampering) return;
  const landlord = new Landlord(scene, nodes);
  const requestTopic = async (tenant: Tenant, { nodeId }: SimulatedNode): Promise<void> => {
    if (ownership.topicIds.length === 0) return;
    // On a shared connection, each request would wait for the response before it.
    const request = new TopicRequest(scene, tenant, nodeId, ownership);
    const held =
      nodeId !== landlord.heldId ? 'nothing' : landlord.delaysWrites ? 'verifications' : 'metadata';
    await Promise.race([request.once(() => request.play(held)), scene.pause(RESPONSE_MS_MAX)]);
    request.close();
  };
  await Promise.all([
    landlord.play(),
    keepRequesting(scene, nodes, 4, requestTopic, () => landlord.heldId),
    keepRequesting(scene, nodes, 15, (tenant, node) =>
      Promise.race([requestSubject(scene, tenant, node), scene.pause(RESPONSE_MS_MAX)]),
    ),
  ]);
}

async function keepRequesting(
  scene: Scene,
  nodes: readonly SimulatedNode[],
  restMs: number,
  request: (tenant: Tenant, node: SimulatedNode) => Promise<void>,
  preferredId = (): number => -1,
): Promise<void> {
  const { random } = scene.world;
  const pending = new Set<Promise<unknown>>();
  while (scene.phase === 'storm') {
    const preferred = random.chance(0.7) ? nodes.find(({ nodeId }) => nodeId === preferredId()) : undefined;
    const node = preferred ?? random.pick(nodes.filter(({ isBroker }) => isBroker));
    if (
      pending.size < PENDING_MAX &&
      node.broker !== null &&
      restrictsTenants(node.broker.services.metadata.image)
    ) {
      const ended: Promise<unknown> = request(random.pick(TENANTS), node).then(() => pending.delete(ended));
      pending.add(ended);
    }
    // Requests come in clusters, so that one meets another that is under way.
    await scene.rest(random.chance(0.5) ? 0.5 : 2 * restMs);
  }
  await Promise.all(pending);
}

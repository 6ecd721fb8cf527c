/** Passes a topic's name from one tenant to the other: it deletes the topic, exchanges the ACLs, and creates a new topic. */
import {
  CreateAclsRequest,
  CreateAclsResponse,
  CreateTopicsRequest,
  CreateTopicsResponse,
  DeleteAclsRequest,
  DeleteAclsResponse,
  DeleteTopicsRequest,
  DeleteTopicsResponse,
} from '../../../../protocol';
import { TRANSACTION_STATE_TOPIC_NAME } from '../../../../src/metadata/internal-topics';
import { METADATA_TOPIC_ID } from '../../../../src/metadata/topic-names';
import type { MetadataImage } from '../../../../src/metadata/types';
import { CLUSTER_NAME, Operation, Resource } from '../../../../src/security/authorizer/actions';
import { SimulatedClient } from '../client';
import { during, holdAppends, holdPeerRequests, metadataOffsetOf } from '../delays';
import type { SimulatedNode } from '../node';
import { brokerIdsOf } from '../plan';
import type { Scene } from '../scene';
import {
  ALLOW,
  DENY,
  denialsIn,
  LEASED_NAME,
  OPERATIONS,
  otherThan,
  TENANT_ADDRESSES,
  TENANTS,
  type Tenant,
} from './ownership';

const [ANY, LITERAL] = [1, 3];
const STEP_MS_MAX = 100;
const HOLD_MS_MAX = 500;
const DELETE_BY_ID_VERSION = 6;

/** The topic whose ACLs apply to the tenant's subject. */
export const ownTopicOf = (tenant: Tenant): string => `team-${tenant}`;

/** Without these ACLs, a tenant may delete any topic. They are created together with those for the subjects. */
export const restrictsTenants = (image: MetadataImage): boolean =>
  denialsIn(image, 0, Resource.cluster, CLUSTER_NAME).length > 0;

/** Every other client keeps all permissions on the resource. */
function denying(
  tenant: Tenant,
  resourceType: number,
  resourceName: string,
  operations = [Operation.all as number],
) {
  const resource = { resourceType, resourceName, resourcePatternType: LITERAL, principal: 'User:*' };
  const host = TENANT_ADDRESSES[tenant];
  return [
    { ...resource, host: '*', operation: Operation.all, permissionType: ALLOW },
    ...operations.map((operation) => ({ ...resource, host, operation, permissionType: DENY })),
  ];
}

export class Landlord {
  /** The leader mostly stays, so that a request that has waited on a broker finds the next topic there too. */
  readonly #replicas: number[];
  /** The broker that is kept waiting, or -1. The landlord avoids it, and the tenants prefer it. */
  heldId = -1;
  /** That broker waits for the coordinators of transactions. */
  delaysWrites = false;

  constructor(
    private readonly scene: Scene,
    private readonly nodes: readonly SimulatedNode[],
  ) {
    this.#replicas = scene.world.random.sample(brokerIdsOf(scene.plan)).slice(0, 3);
  }

  async play(): Promise<void> {
    const { scene } = this;
    const { random } = scene.world;
    const creations = TENANTS.flatMap((tenant) => [
      ...denying(tenant, Resource.cluster, CLUSTER_NAME),
      ...denying(tenant, Resource.topic, ownTopicOf(otherThan(tenant))),
    ]);
    await this.#step(restrictsTenants, (client, nodeId) =>
      client.request(nodeId, { request: CreateAclsRequest, response: CreateAclsResponse }, { creations }),
    );
    for (let owner: Tenant = 0; scene.phase === 'storm'; owner = otherThan(owner)) {
      const release = this.#maybeHold();
      await during(scene, random.pick([0, 60, 60]));
      const leasing = this.#lease(owner);
      await Promise.race([leasing, during(scene, HOLD_MS_MAX)]);
      await during(scene, random.pick([30, 100]));
      release();
      this.heldId = -1;
      this.delaysWrites = false;
      await leasing;
      await during(scene, random.exponential(80));
    }
  }

  /** Keeps a broker's metadata old, or lets its requests wait for the controller or for a coordinator. Returns the end of that. */
  #maybeHold(): () => void {
    const { scene } = this;
    const { random } = scene.world;
    const held = random.pick(['nothing', 'metadata', 'metadata.decide', 'transaction.add-partitions']);
    if (held === 'nothing' || this.#replicas.length === 1) return () => {};
    this.delaysWrites = held === 'transaction.add-partitions';
    this.heldId = this.delaysWrites ? this.#replicas[0]! : random.pick(this.#replicas);
    const node = this.nodes.find(({ nodeId }) => nodeId === this.heldId)!;
    node.note(() => `waits for ${held} while ${LEASED_NAME} changes its owner`);
    return held === 'metadata'
      ? holdAppends(scene, node, { index: 0, topicId: METADATA_TOPIC_ID })
      : holdPeerRequests(scene, node, held);
  }

  async #lease(owner: Tenant): Promise<void> {
    const { scene } = this;
    const topicIn = (image: MetadataImage) => image.topicsByName.get(LEASED_NAME);
    const isDenied = (image: MetadataImage, tenant: Tenant): boolean =>
      denialsIn(image, tenant, Resource.topic, LEASED_NAME).length > 0;
    await this.#step(
      (image) => topicIn(image) === undefined,
      (client, nodeId, image) =>
        client.request(
          nodeId,
          { request: DeleteTopicsRequest, response: DeleteTopicsResponse },
          { topics: [{ name: null, topicId: topicIn(image)!.id }], topicNames: [], timeoutMs: STEP_MS_MAX },
          { versionMin: DELETE_BY_ID_VERSION },
        ),
    );
    // The former owner may keep the permission to see the topic.
    const operations = scene.world.random.chance(0.5)
      ? undefined
      : OPERATIONS.filter((name) => name !== 'describe').map((name) => Operation[name]);
    const creations = denying(otherThan(owner), Resource.topic, LEASED_NAME, operations);
    await this.#step(
      (image) => isDenied(image, otherThan(owner)),
      (client, nodeId) =>
        client.request(nodeId, { request: CreateAclsRequest, response: CreateAclsResponse }, { creations }),
    );
    const filter = {
      resourceTypeFilter: Resource.topic,
      resourceNameFilter: LEASED_NAME,
      patternTypeFilter: LITERAL,
      principalFilter: null,
      hostFilter: TENANT_ADDRESSES[owner],
      operation: ANY,
      permissionType: DENY,
    };
    await this.#step(
      (image) => !isDenied(image, owner),
      (client, nodeId) =>
        client.request(
          nodeId,
          { request: DeleteAclsRequest, response: DeleteAclsResponse },
          { filters: [filter] },
        ),
    );
    // A leader waits for a verification only if another broker is the coordinator.
    if (this.#coordinates(this.#replicas[0]!)) this.#replicas.push(this.#replicas.shift()!);
    const assignments = TENANTS.map((partitionIndex) => ({ partitionIndex, brokerIds: [...this.#replicas] }));
    const topics = [
      { name: LEASED_NAME, numPartitions: -1, replicationFactor: -1, assignments, configs: [] },
    ];
    await this.#step(
      (image) => topicIn(image) !== undefined,
      (client, nodeId) =>
        client.request(
          nodeId,
          { request: CreateTopicsRequest, response: CreateTopicsResponse },
          { topics, timeoutMs: STEP_MS_MAX },
        ),
    );
    scene.note(() => `${LEASED_NAME} belongs to tenant ${owner}`);
  }

  #coordinates(nodeId: number): boolean {
    const replicas = this.nodes.find((node) => node.nodeId === nodeId)!.broker?.upkeep.replicas() ?? [];
    return replicas.some(({ isLeader, topicName }) => isLeader && topicName === TRANSACTION_STATE_TOPIC_NAME);
  }

  /** Repeats a request until the newest metadata shows its effect. The response would wait for the slowest broker. */
  async #step(
    isDone: (image: MetadataImage) => boolean,
    send: (client: SimulatedClient, nodeId: number, image: MetadataImage) => Promise<unknown>,
  ): Promise<void> {
    const { scene } = this;
    const newest = (): MetadataImage | undefined =>
      this.nodes.reduce((one, other) => (metadataOffsetOf(other) > metadataOffsetOf(one) ? other : one))
        .broker?.services.metadata.image;
    const isOver = (image = newest()): boolean =>
      scene.phase !== 'storm' || (image !== undefined && isDone(image));
    while (!isOver()) {
      const [client, image] = [new SimulatedClient(scene, 'landlord'), newest()];
      const nodeId = client.random.pick(brokerIdsOf(scene.plan).filter((id) => id !== this.heldId));
      if (image !== undefined) void client.once(async () => void (await send(client, nodeId, image)));
      await scene.until(isOver, STEP_MS_MAX, 2);
      client.close();
    }
  }
}

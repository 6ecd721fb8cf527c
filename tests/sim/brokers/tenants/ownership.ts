/**
 * The invariant `permitted` for topics. A tenant may act on a topic only if some version of the metadata has had both that
 * very topic and the permission. This holds however old a broker's metadata is, and however late a request arrives.
 */
import type { MetadataImage } from '../../../../src/metadata/types';
import { Operation, Resource } from '../../../../src/security/authorizer/actions';
import { check } from '../../violation';
import type { SimulatedNode } from '../node';

/** The ACLs tell the tenants apart by their addresses, which no other client has. */
export const TENANT_ADDRESSES = ['198.51.100.1', '198.51.100.2'] as const;
export const TENANTS = [0, 1] as const;
export type Tenant = (typeof TENANTS)[number];
export const otherThan = (tenant: Tenant): Tenant => (tenant === 0 ? 1 : 0);

/** The name passes from one tenant to the other, each time with a new topic. */
export const LEASED_NAME = 'leased';
export const [DENY, ALLOW] = [2, 3] as const;
export const OPERATIONS = ['describe', 'read', 'write', 'delete', 'alter', 'alterConfigs'] as const;
export type TopicOperation = (typeof OPERATIONS)[number];

/** Every change shows who made it: a tenant writes only to the partition of its number, and requests these values. */
export const TAG_KEY = 'retention.bytes';
export const tagOf = (tenant: Tenant): string => String(2 ** 40 + tenant);
export const partitionCountOf = (tenant: Tenant): number => TENANTS.length + 1 + tenant;

/** The ACLs that deny the tenant something on a resource. */
export const denialsIn = (image: MetadataImage, tenant: Tenant, type: number, name: string) =>
  [...image.acls.values()].filter(
    ({ host, permissionType, resourceName, resourceType }) =>
      permissionType === DENY &&
      host === TENANT_ADDRESSES[tenant] &&
      resourceType === type &&
      resourceName === name,
  );

export class Ownership {
  /** Of the leased topics, oldest first. */
  readonly topicIds: string[] = [];
  readonly #granted = new Set<string>();
  readonly #images = new Map<SimulatedNode, MetadataImage>();

  constructor(private readonly nodes: readonly SimulatedNode[]) {}

  /** Called after every event. */
  follow(): void {
    for (const node of this.nodes) {
      const image = node.broker?.services.metadata.image;
      if (image !== undefined && image !== this.#images.get(node)) this.#learn(image);
      if (image !== undefined) this.#images.set(node, image);
    }
    for (const node of this.nodes) this.#checkTopicOn(node);
  }

  /** A broker has done this for the tenant. */
  served(tenant: Tenant, operation: TopicOperation, topicId: string, what: string): void {
    // A broker that is starting or stopping is not followed.
    if (!this.topicIds.includes(topicId)) return;
    check(
      this.#granted.has(`${topicId} ${tenant} ${operation}`),
      () =>
        `permitted: tenant ${tenant} ${what} the topic ${topicId} without the permission to ${operation} it`,
    );
  }

  #learn(image: MetadataImage): void {
    const topic = image.topicsByName.get(LEASED_NAME);
    if (topic === undefined) return;
    if (!this.topicIds.includes(topic.id)) this.topicIds.push(topic.id);
    for (const tenant of TENANTS) {
      const denied = denialsIn(image, tenant, Resource.topic, LEASED_NAME).map(({ operation }) => operation);
      for (const name of OPERATIONS) {
        if (!denied.includes(Operation.all) && !denied.includes(Operation[name]))
          this.#granted.add(`${topic.id} ${tenant} ${name}`);
      }
    }
  }

  #checkTopicOn({ broker }: SimulatedNode): void {
    const topic = broker?.services.metadata.image.topicsByName.get(LEASED_NAME);
    if (topic === undefined) return;
    for (const tenant of TENANTS) {
      if (topic.configs.get(TAG_KEY) === tagOf(tenant))
        this.served(tenant, 'alterConfigs', topic.id, 'has changed the settings of');
      if (topic.partitions.length === partitionCountOf(tenant))
        this.served(tenant, 'alter', topic.id, 'has enlarged');
      if ((broker!.services.partitions.get(topic.id, tenant)?.endOffset ?? 0) > 0)
        this.served(tenant, 'write', topic.id, 'has written to');
    }
  }
}

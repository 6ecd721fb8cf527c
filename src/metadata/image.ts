/** Immutable image of the cluster, and how records of the metadata log change it. */
import { zeroUuid } from '../../protocol';
import { ResourceType } from '../config/config-entry';
import { entityKey, type QuotaEntity, type QuotaImage } from '../quotas/entity';
import type { DelegationToken } from '../security/sasl/delegation-token';
import type { ScramCredential, ScramMechanism } from '../security/sasl/scram';
import { aclKey } from './acl-filter';
import { MetadataLogError } from './errors';
import { PersistentMap } from './persistent-map';
import type { MetadataRecord } from './records';
import { isInternalTopicName } from './topic-names';
import type {
  AclImage,
  BrokerImage,
  MetadataImage,
  PartitionImage,
  ResourceImage,
  TopicImage,
  UserImage,
} from './types';

/** An image whose maps can be edited without a complete copy. */
export interface ClusterImage extends MetadataImage {
  readonly topicsByName: PersistentMap<TopicImage>;
  readonly topicsById: PersistentMap<TopicImage>;
  readonly resources: PersistentMap<ResourceImage>;
  readonly users: PersistentMap<UserImage>;
  readonly acls: PersistentMap<AclImage>;
  /** The same ACLs by `aclKey`. */
  readonly aclsByKey: PersistentMap<AclImage>;
  readonly quotas: PersistentMap<QuotaImage>;
  readonly tokens: PersistentMap<DelegationToken>;
}

export const resourceKey = (type: number, name: string): string => `${type}/${name}`;

/** Settings of a topic, broker or other resource; empty if none are set. */
export function configsOf(image: MetadataImage, type: number, name: string): ReadonlyMap<string, string> {
  const found =
    type === ResourceType.topic ? image.topicsByName.get(name) : image.resources.get(resourceKey(type, name));
  return found?.configs ?? NOTHING_SET;
}

const NOTHING_SET: ReadonlyMap<string, string> = new Map();

export function emptyImage(clusterId: string): ClusterImage {
  return {
    clusterId,
    topicsByName: PersistentMap.empty(),
    topicsById: PersistentMap.empty(),
    resources: PersistentMap.empty(),
    users: PersistentMap.empty(),
    acls: PersistentMap.empty(),
    aclsByKey: PersistentMap.empty(),
    quotas: PersistentMap.empty(),
    tokens: PersistentMap.empty(),
    brokers: new Map(),
    nodes: new Map(),
    voterIds: null,
    features: new Map(),
    endOffset: 0,
  };
}

interface TopicEdit {
  readonly id: string;
  readonly name: string;
  readonly partitions: PartitionImage[];
  readonly configs: Map<string, string>;
}

interface ResourceEdit {
  readonly type: number;
  readonly name: string;
  readonly configs: Map<string, string>;
}

interface QuotaEdit {
  readonly entity: QuotaEntity;
  readonly values: Map<string, number>;
}

/** Applies the records of one batch to an image. The result is visible only after `done`. */
export class ImageEdit {
  readonly #base: ClusterImage;
  readonly #topics = new Map<string, TopicEdit>();
  /** Ids by name of edited topics: a ConfigRecord contains only the name. */
  readonly #idsByName = new Map<string, string>();
  readonly #removed = new Set<string>();
  /** By `resourceKey`. */
  readonly #resources = new Map<string, ResourceEdit>();
  readonly #users = new Map<string, Map<ScramMechanism, ScramCredential>>();
  /** null: removed. */
  readonly #acls = new Map<string, AclImage | null>();
  /** By `entityKey`. */
  readonly #quotas = new Map<string, QuotaEdit>();
  /** null: removed. */
  readonly #tokens = new Map<string, DelegationToken | null>();
  #nodes: Map<number, BrokerImage> | null = null;
  #voterIds: readonly number[] | null = null;
  #features: Map<string, number> | null = null;

  constructor(base: ClusterImage) {
    this.#base = base;
  }

  apply(record: MetadataRecord): void {
    switch (record.kind) {
      case 'topic': {
        const edit = { id: record.topicId, name: record.name, partitions: [], configs: new Map() };
        this.#topics.set(record.topicId, edit);
        this.#idsByName.set(record.name, record.topicId);
        return;
      }
      case 'partition':
        this.#edit(record.topicId).partitions[record.index] = {
          index: record.index,
          replicas: record.replicas,
          voters: record.replicas
            .map((nodeId, at) => ({
              nodeId,
              incarnation: record.directories?.[at] ?? this.#incarnationOf(nodeId),
            }))
            .filter(({ incarnation }) => incarnation !== zeroUuid),
          epochFloor: record.epochFloor ?? 0,
          isRestarted: record.isRestarted,
          transition: record.transition,
          wantedFactor: record.wantedFactor,
        };
        return;
      case 'topic-config': {
        const configs = this.#edit(this.topicIdOf(record.topicName)).configs;
        if (record.value === null) configs.delete(record.name);
        else configs.set(record.name, record.value);
        return;
      }
      case 'resource-config': {
        const { resourceType, resourceName, name, value } = record;
        const configs = this.#settings(resourceType, resourceName);
        if (value === null) configs.delete(name);
        else configs.set(name, value);
        return;
      }
      case 'scram-credential':
        this.#credentials(record.user).set(record.mechanism, record.credential);
        return;
      case 'remove-scram-credential':
        this.#credentials(record.user).delete(record.mechanism);
        return;
      case 'acl':
        this.#acls.set(record.acl.id, record.acl);
        return;
      case 'remove-acl':
        this.#acls.set(record.id, null);
        return;
      case 'token':
        this.#tokens.set(record.token.id, record.token);
        return;
      case 'remove-token':
        this.#tokens.set(record.id, null);
        return;
      case 'quota': {
        const { values } = this.#quotasOf(record.entity);
        if (record.value === null) values.delete(record.name);
        else values.set(record.name, record.value);
        return;
      }
      case 'remove-topic':
        this.#removed.add(record.topicId);
        this.#topics.delete(record.topicId);
        return;
      case 'register-broker':
        this.#nodes ??= new Map(this.#base.nodes);
        this.#nodes.set(record.broker.id, record.broker);
        return;
      case 'unregister-broker':
        this.#nodes ??= new Map(this.#base.nodes);
        this.#nodes.delete(record.broker.id);
        return;
      case 'voters':
        this.#voterIds = record.nodeIds;
        return;
      case 'feature-level':
        this.#features ??= new Map(this.#base.features);
        if (record.level === 0) this.#features.delete(record.name);
        else this.#features.set(record.name, record.level);
        return;
      case 'producer-ids':
      case 'snapshot':
        return;
      default:
        record satisfies never;
    }
  }

  done(endOffset: number): ClusterImage {
    const base = this.#base;
    const nodes = this.#nodes ?? base.nodes;
    const brokers =
      this.#nodes === null ? base.brokers : new Map([...nodes].filter(([, node]) => !node.isControllerOnly));
    const features = this.#features ?? base.features;
    const others = {
      brokers,
      nodes,
      features,
      endOffset,
      voterIds: this.#voterIds ?? base.voterIds,
      resources: this.#doneResources(),
      users: this.#doneUsers(),
      acls: changed(this.#base.acls, this.#acls),
      aclsByKey: this.#doneAclsByKey(),
      quotas: this.#doneQuotas(),
      tokens: changed(this.#base.tokens, this.#tokens),
    };
    if (this.#topics.size === 0 && this.#removed.size === 0) return { ...base, ...others };
    const byName = base.topicsByName.edit();
    const byId = base.topicsById.edit();
    for (const id of this.#removed) {
      const topic = byId.get(id);
      if (topic === undefined) continue;
      byId.delete(id);
      byName.delete(topic.name);
    }
    for (const { configs, id, name, partitions } of this.#topics.values()) {
      // Not a spread: with a new key after it, each topic would get its own hidden class.
      const topic: TopicImage = { id, name, partitions, configs, isInternal: isInternalTopicName(name) };
      byId.set(topic.id, topic);
      byName.set(topic.name, topic);
    }
    const topicsByName = byName.done();
    return { ...base, ...others, topicsByName, topicsById: byId.done() };
  }

  #doneResources(): ClusterImage['resources'] {
    if (this.#resources.size === 0) return this.#base.resources;
    const resources = this.#base.resources.edit();
    for (const [key, resource] of this.#resources) {
      if (resource.configs.size === 0) resources.delete(key);
      else resources.set(key, resource);
    }
    return resources.done();
  }

  #doneAclsByKey(): ClusterImage['aclsByKey'] {
    const changes = new Map<string, AclImage | null>();
    for (const [id, acl] of this.#acls) {
      const before = this.#base.acls.get(id);
      if (before !== undefined && !changes.has(aclKey(before))) changes.set(aclKey(before), null);
      if (acl !== null) changes.set(aclKey(acl), acl);
    }
    return changed(this.#base.aclsByKey, changes);
  }

  #doneUsers(): ClusterImage['users'] {
    if (this.#users.size === 0) return this.#base.users;
    const users = this.#base.users.edit();
    for (const [name, credentials] of this.#users) {
      if (credentials.size === 0) users.delete(name);
      else users.set(name, { name, credentials });
    }
    return users.done();
  }

  #doneQuotas(): ClusterImage['quotas'] {
    if (this.#quotas.size === 0) return this.#base.quotas;
    const quotas = this.#base.quotas.edit();
    for (const [key, quota] of this.#quotas) {
      if (quota.values.size === 0) quotas.delete(key);
      else quotas.set(key, quota);
    }
    return quotas.done();
  }

  /** Id of an existing topic, including topics of this batch. */
  topicIdOf(topicName: string): string {
    const id = this.#idsByName.get(topicName) ?? this.#base.topicsByName.get(topicName)?.id;
    if (id === undefined)
      throw new MetadataLogError(`a record names topic '${topicName}', which does not exist`);
    return id;
  }

  /** Taken from the registration at this place in the log, so that every broker gets the same result. */
  #incarnationOf(nodeId: number): string {
    return (this.#nodes ?? this.#base.nodes).get(nodeId)?.incarnation ?? '';
  }

  #credentials(user: string): Map<ScramMechanism, ScramCredential> {
    const known = this.#users.get(user);
    if (known !== undefined) return known;
    const credentials = new Map(this.#base.users.get(user)?.credentials);
    this.#users.set(user, credentials);
    return credentials;
  }

  #quotasOf(entity: QuotaEntity): QuotaEdit {
    const key = entityKey(entity);
    let edit = this.#quotas.get(key);
    if (edit === undefined) {
      edit = { entity, values: new Map(this.#base.quotas.get(key)?.values) };
      this.#quotas.set(key, edit);
    }
    return edit;
  }

  #settings(type: number, name: string): Map<string, string> {
    const key = resourceKey(type, name);
    let edit = this.#resources.get(key);
    if (edit === undefined) {
      edit = { type, name, configs: new Map(this.#base.resources.get(key)?.configs) };
      this.#resources.set(key, edit);
    }
    return edit.configs;
  }

  #edit(topicId: string): TopicEdit {
    let edit = this.#topics.get(topicId);
    if (edit !== undefined) return edit;
    const topic = this.#removed.has(topicId) ? undefined : this.#base.topicsById.get(topicId);
    if (topic === undefined)
      throw new MetadataLogError(`a record names topic id ${topicId}, which does not exist`);
    edit = {
      id: topicId,
      name: topic.name,
      partitions: [...topic.partitions],
      configs: new Map(topic.configs),
    };
    this.#topics.set(topicId, edit);
    this.#idsByName.set(topic.name, topicId);
    return edit;
  }
}

/** @param changes  null removes an entry. */
function changed<V>(base: PersistentMap<V>, changes: ReadonlyMap<string, V | null>): PersistentMap<V> {
  if (changes.size === 0) return base;
  const edit = base.edit();
  for (const [key, value] of changes) {
    if (value === null) edit.delete(key);
    else edit.set(key, value);
  }
  return edit.done();
}

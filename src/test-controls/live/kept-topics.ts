/** Topics that outlive a reset, because the application has declared them or a running client uses them. */
import { type CreateTopicsRequest, type CreateTopicsResponse, ErrorCode } from '../../../protocol';
import { ResourceType } from '../../config/config-entry';
import type { AlteredResource, TopicImage } from '../../metadata/types';
import { type Operations, type Outcome, TIMEOUT_MS } from './operations';
import type { TopicIds } from './topic-ids';

type Created = CreateTopicsResponse['topics'][number];
type Create = (request: CreateTopicsRequest) => Promise<CreateTopicsResponse>;

/** Replaces all settings of a resource. */
export const withConfigs = (
  type: number,
  name: string,
  configs: Iterable<readonly [string, string | null]>,
): AlteredResource => ({
  type,
  name,
  changes: Array.from(configs, ([key, value]) => ({ name: key, operation: 'set', value })),
  replacesAll: true,
});

/** A test that creates its topics expects to succeed after a reset, so each kept topic can be created once more. */
export class KeptTopics {
  ids = new Set<string>();
  /** The application uses these. Another topic that cannot be altered as requested is deleted first. */
  irreplaceableIds: ReadonlySet<string> = new Set();

  constructor(
    private readonly operations: Operations,
    private readonly topicIds: TopicIds,
  ) {}

  async adopt(
    request: CreateTopicsRequest,
    response: CreateTopicsResponse,
    create: Create,
  ): Promise<CreateTopicsResponse> {
    return {
      ...response,
      topics: await Promise.all(response.topics.map((one) => this.#adopt(request, one, create))),
    };
  }

  async #adopt(request: CreateTopicsRequest, result: Created, create: Create): Promise<Created> {
    const { topics, validateOnly } = request;
    const { config, metadata } = this.operations.services;
    const { name } = result;
    const kept = metadata.image.topicsByName.get(name);
    if (result.errorCode !== ErrorCode.TOPIC_ALREADY_EXISTS || kept === undefined || !this.ids.has(kept.id))
      return result;
    const wanted = topics.find((one) => one.name === name)!;
    const { assignments, configs, numPartitions, replicationFactor } = wanted;
    const [keptCount, keptFactor] = [kept.partitions.length, kept.partitions[0]!.replicas.length];
    const mayReplace = !this.irreplaceableIds.has(kept.id);
    const defaultCount = mayReplace ? config.numPartitions : keptCount;
    const count = numPartitions === -1 ? defaultCount : numPartitions;
    const factor = config.clampReplicationFactor
      ? Math.min(replicationFactor, metadata.image.brokers.size)
      : replicationFactor;
    if (count < keptCount || assignments.length > 0 || ![-1, keptFactor].includes(factor)) {
      if (mayReplace && !validateOnly && (await this.#maybeDelete(kept)))
        return (await create({ ...request, topics: [wanted] })).topics[0]!;
      const errorMessage = `Topic '${name}' has outlived the reset with other partitions or replicas, because a running client uses it.`;
      return { ...result, errorMessage };
    }
    const resources = [
      withConfigs(
        ResourceType.topic,
        name,
        configs.map((one) => [one.name, one.value]),
      ),
    ];
    let [outcome] = await new Promise<readonly Outcome[]>((done) =>
      metadata.alterConfigs({ resources, validateOnly }, done),
    );
    if (outcome!.errorCode === ErrorCode.NONE && count > keptCount) {
      const growth = { topics: [{ name, count, assignments: null }], validateOnly, timeoutMs: TIMEOUT_MS };
      [outcome] = await new Promise<readonly Outcome[]>((done) => metadata.createPartitions(growth, done));
    }
    if (outcome!.errorCode !== ErrorCode.NONE) return { ...result, ...outcome };
    if (!validateOnly) this.ids.delete(kept.id);
    return { ...result, ...outcome, topicId: kept.id, numPartitions: count, replicationFactor: keptFactor };
  }

  /** A topic that has been written since the reset stays. */
  async #maybeDelete(topic: TopicImage): Promise<boolean> {
    const { operations } = this;
    if (!operations.isEmpty(topic)) return false;
    this.ids.delete(topic.id);
    this.topicIds.forgetExisting(operations.metadata.image);
    await operations.deleteTopics([topic]);
    operations.services.logger.warn(
      `Topic ${topic.name} is created again with other partitions or replicas, so consumers that have run since before the reset may miss its records.`,
    );
    return true;
  }
}

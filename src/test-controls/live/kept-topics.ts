/** Topics that a reset would have deleted if no running client used them. */
import { type CreateTopicsRequest, type CreateTopicsResponse, ErrorCode } from '../../../protocol';
import { ResourceType } from '../../config/config-entry';
import type { AlteredResource } from '../../metadata/types';
import { type Operations, type Outcome, TIMEOUT_MS } from './operations';

type Created = CreateTopicsResponse['topics'][number];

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

  constructor(private readonly operations: Operations) {}

  async adopt(request: CreateTopicsRequest, response: CreateTopicsResponse): Promise<CreateTopicsResponse> {
    return {
      ...response,
      topics: await Promise.all(response.topics.map((one) => this.#adopt(request, one))),
    };
  }

  async #adopt({ topics, validateOnly }: CreateTopicsRequest, result: Created): Promise<Created> {
    const { metadata } = this.operations;
    const { name } = result;
    const kept = metadata.image.topicsByName.get(name);
    if (result.errorCode !== ErrorCode.TOPIC_ALREADY_EXISTS || kept === undefined || !this.ids.has(kept.id))
      return result;
    const { assignments, configs, numPartitions, replicationFactor } = topics.find(
      (one) => one.name === name,
    )!;
    const [keptCount, keptFactor] = [kept.partitions.length, kept.partitions[0]!.replicas.length];
    const count = numPartitions === -1 ? keptCount : numPartitions;
    if (count < keptCount || assignments.length > 0 || ![-1, keptFactor].includes(replicationFactor)) {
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
}

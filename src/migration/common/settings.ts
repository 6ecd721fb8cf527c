/** The settings that a copied topic takes from its source. */

import { DescribeConfigsRequest, DescribeConfigsResponse, ErrorCode } from '../../../protocol';
import type { Cluster } from '../../client/cluster';
import { ResponseError } from '../../client/errors';
import { ConfigSource, ResourceType } from '../../config/config-entry';
import { removedKeys } from '../../config/kafka-3-keys';
import { checkValue, listElements } from '../../config/keys';
import { isLocalTopicKey, mirrorTopicKeys } from '../../config/mirror-config';
import { HOLDS, KEPT } from '../../config/retention-settings';
import { topicKeyByName } from '../../config/topic-keys';

/** A mirror relies on these being the source's, so it copies them even if they are defaults. */
const ALWAYS_COPIED: readonly string[] = [
  'delete.retention.ms',
  'max.message.bytes',
  'message.timestamp.type',
];
/** A copy has these if they were written for the source's broker. */
const LIMITS: readonly string[] = ['min.compaction.lag.ms', 'retention.bytes', 'retention.ms'];

const TOPICS_PER_REQUEST = 100;

export interface SourceSettings {
  readonly copied: ReadonlyMap<string, string>;
  /** Keys that the topic sets, but that have no meaning here or belong to each cluster. */
  readonly skipped: readonly string[];
}

interface DescribedSetting {
  readonly name: string;
  readonly value: string | null;
  readonly configSource: number;
  readonly synonyms?: readonly { readonly name: string }[];
}

/** The dynamic defaults of the target, if the source was restored from its backup. */
type Restored = ReadonlyMap<string, string> | null;

function isCopied({ configSource, name, synonyms, value }: DescribedSetting, restored: Restored): boolean {
  // The target's policy could compact the copy before its promotion.
  if (configSource === ConfigSource.topic || name === 'cleanup.policy') return true;
  if (!ALWAYS_COPIED.includes(name) && !LIMITS.includes(name)) return false;
  if (value === topicKeyByName.get(name)!.defaultValue)
    return restored === null && ALWAYS_COPIED.includes(name);
  // The target's brokers still have what a restored broker remembers of them.
  const origin = synonyms?.[0]?.name ?? '';
  return restored === null || !(origin.startsWith(KEPT) || restored.has(origin));
}

export function sourceSettingsOf(
  described: readonly DescribedSetting[],
  restored: Restored = null,
): SourceSettings {
  const copied = new Map<string, string>();
  const skipped: string[] = [];
  for (const setting of described) {
    const { name, synonyms, value } = setting;
    if (synonyms?.[0]?.name === KEPT + name && name in HOLDS) copied.set(name, HOLDS[name]!);
    if (value === null || copied.has(name) || !isCopied(setting, restored)) continue;
    if (mirrorTopicKeys.some((key) => key.name === name)) continue;
    // The copy may be served with any `as.version`.
    const key = removedKeys.has(name) ? undefined : topicKeyByName.get(name);
    const isOfTiers = /^(?:remote|local\.retention)\./.test(name);
    if (key === undefined || isOfTiers || isLocalTopicKey(name) || checkValue(key, value) !== null)
      skipped.push(name);
    else copied.set(name, value);
  }
  return { copied, skipped: skipped.sort() };
}

export const isCompacted = (settings: ReadonlyMap<string, string>): boolean =>
  listElements(settings.get('cleanup.policy') ?? '').includes('compact');

/** Each topic succeeds or fails separately. */
export async function describeSettings(
  source: Cluster,
  names: readonly string[],
  restored: Restored = null,
): Promise<ReadonlyMap<string, SourceSettings | ResponseError>> {
  const found = new Map<string, SourceSettings | ResponseError>();
  for (let from = 0; from < names.length; from += TOPICS_PER_REQUEST) {
    const resources = names
      .slice(from, from + TOPICS_PER_REQUEST)
      .map((resourceName) => ({ resourceType: ResourceType.topic, resourceName, configurationKeys: null }));
    const { results } = await (await source.any()).send(
      { request: DescribeConfigsRequest, response: DescribeConfigsResponse },
      { resources, includeSynonyms: true, includeDocumentation: false },
    );
    for (const { configs, errorCode, errorMessage, resourceName } of results) {
      found.set(
        resourceName,
        errorCode === ErrorCode.NONE
          ? sourceSettingsOf(configs, restored)
          : new ResponseError(errorCode, `Settings of topic ${resourceName}`, errorMessage || null),
      );
    }
  }
  return found;
}

/** The retention of an exported broker and its topics. */
import { ResourceType } from '../../../config/config-entry';
import { updateModeOf } from '../../../config/dynamic-broker-keys';
import { HOLDS, isHold } from '../../../config/retention-settings';
import { configsOf } from '../../../metadata/image';
import { hasUnknownRetention, mergedRetention } from '../../../metadata/stated-retention';
import type { MetadataImage, TopicImage } from '../../../metadata/types';
import { KafkaDirectoryError } from '../errors';

export type OldRecords = 'keep' | 'expire';

/** Kafka has no holds, so the user says what replaces them. @throws KafkaDirectoryError */
export function withoutHolds(image: MetadataImage, topic: TopicImage, choice?: OldRecords): TopicImage {
  const configs = new Map(topic.configs);
  for (const name of Object.keys(HOLDS).filter((key) => isHold(key, configs.get(key)))) {
    const value = name === 'retention.ms' ? '-1' : '';
    if (choice === 'expire' || configsOf(image, ResourceType.broker, '').has(`log.${name}`))
      configs.delete(name);
    else if (choice === 'keep') configs.set(name, value);
    else
      throw new KafkaDirectoryError(
        `Pyralog protects the old records of ${topic.name}, which Kafka cannot. Add --old-records keep to give such topics ${name}=${value}, or --old-records expire to let Kafka's settings delete records`,
      );
  }
  return { ...topic, configs };
}

/** The values that keep more than Kafka's defaults. Kafka has no place for them but the dynamic settings of all brokers. */
export function exportedRetention(
  image: MetadataImage,
  warn: (message: string) => void,
): Map<string, string> {
  const ofAll = configsOf(image, ResourceType.broker, '');
  const kept = [...mergedRetention(image)].filter(([key]) => !ofAll.has(key));
  const isDynamic = ([key]: readonly [string, string]): boolean => updateModeOf(key) !== 'read-only';
  const [dynamic, fixed] = [kept.filter(isDynamic), kept.filter((one) => !isDynamic(one))];
  const listed = (settings: typeof kept): string => settings.map((one) => one.join('=')).join(', ');
  if (hasUnknownRetention(image))
    warn(
      "The data is of a release that stored no retention. Copy your retention settings to Kafka's properties file",
    );
  if (dynamic.length > 0)
    warn(
      `The export sets ${listed(dynamic)} for all brokers, because Kafka's default would delete more. To use Kafka's properties file instead, write your values there, and then run: ` +
        `kafka-configs --bootstrap-server HOST:PORT --entity-type brokers --entity-default --alter --delete-config ${dynamic.map(([key]) => key).join()}`,
    );
  if (fixed.length > 0)
    warn(`Add ${listed(fixed)} to Kafka's properties file, because Kafka's default would delete more`);
  return new Map(dynamic);
}

/** The retention of an exported broker. Kafka has no place for it but the dynamic settings of all brokers. */
import { ResourceType } from '../../../config/config-entry';
import { updateModeOf } from '../../../config/dynamic-broker-keys';
import { RETENTION_TIME } from '../../../config/retention-settings';
import { configsOf } from '../../../metadata/image';
import { hasUnknownRetention, isLongOverdue, mergedRetention } from '../../../metadata/stated-retention';
import type { MetadataImage } from '../../../metadata/types';
import { ExpiringTopics } from '../expiry';

type Warn = (message: string) => void;

export class ExportedRetention {
  readonly expiring: ExpiringTopics;
  readonly #image: MetadataImage;
  readonly #nowMs: number;
  /** The values that keep more than Kafka's defaults, unless the exported settings of all brokers have their own. */
  readonly #kept: Map<string, string>;

  constructor(image: MetadataImage, nowMs: number) {
    const ofAll = configsOf(image, ResourceType.broker, '');
    this.#image = image;
    this.#nowMs = nowMs;
    this.#kept = new Map([...mergedRetention(image)].filter(([key]) => !ofAll.has(key)));
    this.expiring = new ExpiringTopics(new Map([...this.#kept, ...ofAll]), nowMs);
  }

  /** The settings to add for all brokers. Call it when `expiring` has seen every partition. */
  finish(warn: Warn): ReadonlyMap<string, string> {
    const { finding, oldestTimestamp } = this.expiring;
    const kept = new Map(this.#kept);
    if (hasUnknownRetention(this.#image) && isLongOverdue(oldestTimestamp, this.#nowMs))
      kept.set(RETENTION_TIME, '-1');
    else if (finding !== null) warn(`${finding}. Kafka deletes them, as Pyralog would have`);
    const isDynamic = ([key]: readonly [string, string]): boolean => updateModeOf(key) !== 'read-only';
    const [dynamic, fixed] = [[...kept].filter(isDynamic), [...kept].filter((one) => !isDynamic(one))];
    const listed = (settings: readonly (readonly string[])[]): string =>
      settings.map((one) => one.join('=')).join(', ');
    if (dynamic.length > 0)
      warn(
        `The export sets ${listed(dynamic)} for all brokers, because Kafka's default would delete more. To use the values of Kafka's properties file instead, run: ` +
          `kafka-configs --bootstrap-server HOST:PORT --entity-type brokers --entity-default --alter --delete-config ${dynamic.map(([key]) => key).join()}`,
      );
    if (fixed.length > 0)
      warn(`Add ${listed(fixed)} to Kafka's properties file, because Kafka's default would delete more`);
    return new Map(dynamic);
  }
}

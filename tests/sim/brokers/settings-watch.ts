/**
 * Finds out which settings may still remove a record. A setting is replaced for a partition once a majority of its replicas
 * has the newer metadata: a leader that commits a later record has heard from one of them. That is usually before the change is
 * acknowledged, because the acknowledgement waits for all brokers.
 */
import { ResourceType } from '../../../src/config/config-entry';
import { configsOf } from '../../../src/metadata/image';
import type { MetadataImage } from '../../../src/metadata/types';
import { PartitionReplica } from '../../../src/partition/replica/partition';
import type { PartitionLedger } from './ledger';
import type { SimulatedNode } from './node';
import type { Scene } from './scene';
import { SIZE_CAP_KEY } from './size-cap';

/** The size cap may delete from any topic what this setting may. */
const CAPPED = { 'retention.bytes': '0' };

export class SettingsWatch {
  readonly #images = new Map<SimulatedNode, MetadataImage>();
  #history = 0;

  constructor(
    private readonly scene: Scene,
    private readonly nodes: readonly SimulatedNode[],
  ) {}

  /** Called after every event, so that it sees each setting on which a broker can have acted. */
  lookAtImages(): void {
    const { scene } = this;
    if (this.#history !== scene.rewinds + scene.migrations) {
      this.#history = scene.rewinds + scene.migrations;
      this.#images.clear();
      for (const { settings } of scene.ledger.partitions()) settings.forget();
    }
    if (scene.migrations > 0) return;
    for (const node of this.nodes) {
      const image = node.broker?.services.metadata.image;
      if (image === undefined || image === this.#images.get(node)) continue;
      this.#images.set(node, image);
      const isCapped = Number(configsOf(image, ResourceType.broker, '').get(SIZE_CAP_KEY)) >= 0;
      for (const { configs: own, id, name, partitions } of image.topicsById.values()) {
        if (name.startsWith('_')) continue;
        const configs = isCapped ? new Map([...own, ...Object.entries(CAPPED)]) : own;
        if (isCapped) scene.ledger.configured(name, CAPPED);
        for (const { index } of partitions) {
          const ledger = scene.ledger.partition(name, { topicId: id, index });
          ledger.settings.saw(configs, image.endOffset);
          this.#noteMajority(ledger);
        }
      }
    }
  }

  /** A topic may be deleted before any client has seen where its log starts. */
  lookAtLogs(): void {
    for (const { broker } of this.nodes) {
      for (const { index, isReady, startOffset, topicId, topicName } of broker?.upkeep.replicas() ?? []) {
        if (!isReady || topicName.startsWith('_') || this.scene.migrations > 0) continue;
        const ledger = this.scene.ledger.partition(topicName, { topicId, index });
        ledger.checkRetention(startOffset, this.scene.clockMsMax);
      }
    }
  }

  #noteMajority({ knownEndOffset, place, settings }: PartitionLedger): void {
    const hosted = this.nodes.flatMap(({ broker }) => {
      const replica = broker?.services.partitions.get(place.topicId, place.index);
      return replica instanceof PartitionReplica ? [{ broker: broker!, replica }] : [];
    });
    // During a move, the replicas may disagree on who they are.
    const count = new Set(hosted.flatMap(({ replica }) => replica.replicas)).size;
    if (hosted.some(({ replica }) => replica.replicas.length !== count) || hosted.length > count) return;
    const known = hosted.map(({ broker }) => broker.services.metadata.image.endOffset).sort((a, b) => b - a);
    const metadataOffset = known[Math.floor(count / 2)];
    if (metadataOffset !== undefined)
      settings.knownFrom(
        Math.max(knownEndOffset, ...hosted.map(({ replica }) => replica.endOffset)),
        metadataOffset,
      );
  }
}

/**
 * Decides whether partitions that the metadata image lacks were deleted, and whether those that it calls mirrors still are. They
 * may also have been created or promoted while this broker was behind (docs/internals/decisions/0035-old-metadata.md).
 */
import { MIRROR_NAME } from '../config/mirror-config';
import type { TopicPartition } from '../coordinator/transaction/types';
import type { Host } from '../host/host';
import type { ImageConfirmation } from '../metadata/log/confirmation';
import type { MetadataLag } from '../metadata/log/lag';
import type { BrokerMetadata } from '../metadata/log/metadata';
import { RequestBatcher } from './moves/request-batcher';

const RESPONSE_MS = 1_000;

type CurrentMetadata = Pick<BrokerMetadata, 'catchUp' | 'image'>;

export class AbsentPartitions {
  readonly #metadata: () => CurrentMetadata;
  readonly #lag: MetadataLag;
  readonly #catchUps: RequestBatcher<null>;

  /** A single broker has no `confirmation`. */
  constructor(
    host: Pick<Host, 'endOfTurn'>,
    metadata: () => CurrentMetadata,
    lag: MetadataLag,
    confirmation: ImageConfirmation | null,
  ) {
    this.#metadata = metadata;
    this.#lag = lag;
    this.#catchUps = new RequestBatcher(host, Number.POSITIVE_INFINITY, (_all, done) =>
      // A restored only voter vouches for a history that the other nodes reject.
      metadata().catchUp(RESPONSE_MS, (isNewest) => done(isNewest && confirmation?.isConfirmed !== false)),
    );
  }

  /** See `TransactionBrokers`. Without a recorded deletion, only the controller can confirm that the image is complete. */
  findDeleted(
    partitions: readonly TopicPartition[],
    done: (deleted: readonly TopicPartition[]) => void,
  ): void {
    const absent = (): TopicPartition[] =>
      partitions.filter(
        ({ partition, topic }) =>
          this.#metadata().image.topicsByName.get(topic)?.partitions[partition] === undefined,
      );
    const isProven = ({ topic }: TopicPartition): boolean => this.#lag.hasFinalDeletionOf(topic);
    if (absent().every(isProven)) done(absent());
    else this.#catchUps.add(null, (isNewest) => done(isNewest ? absent() : absent().filter(isProven)));
  }

  /** See `TransactionBrokers`. A topic is a mirror from its creation until its promotion, and never again. */
  findMirrored(
    partitions: readonly TopicPartition[],
    done: (mirrored: readonly TopicPartition[]) => void,
  ): void {
    const isMirrored = ({ topic }: TopicPartition): boolean =>
      this.#metadata().image.topicsByName.get(topic)?.configs.has(MIRROR_NAME) === true;
    this.#catchUps.add(null, (isNewest) => done(isNewest ? partitions.filter(isMirrored) : []));
  }

  close(): void {
    this.#catchUps.close();
  }
}

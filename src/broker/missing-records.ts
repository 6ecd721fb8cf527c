/**
 * KafkaJS adds a partition to a transaction only to write to it at once. If that partition has no records at the commit, the
 * client has dropped them without an error, unless the partition has refused them. See docs/internals/decisions/0039-old-producers.md.
 */
import { asProducerId, ErrorCode } from '../../protocol';
import { json, peerCall } from '../cluster/peer-message';
import type { Peers } from '../cluster/types';
import type { MissingRecordsCheck, TopicPartition } from '../coordinator/transaction/types';
import type { TransactionalWrites } from '../handlers/handler';
import { isRetried } from '../handlers/rejected-batches';
import { CONSUMER_OFFSETS_TOPIC_NAME } from '../metadata/internal-topics';
import type { Metadata } from '../metadata/types';
import type { Partition, Partitions } from '../partition/types';

interface Question {
  readonly producerId: number;
  readonly partitions: Pick<Partition, 'index' | 'topicId'>[];
}

/** Whether the receiver leads one of these partitions, and the producer has no open transaction in it. */
const lacksRecordsCall = peerCall({
  name: 'old-producers.lacks-records',
  since: '0.8.0',
  request: json<Question>(),
  response: json<boolean>(),
});

const CALL_TIMEOUT_MS = 1_000;
/** For each partition. The oldest is forgotten. */
const REFUSED_PRODUCERS_MAX = 100;

interface Services {
  readonly nodeId: number;
  readonly metadata: Metadata;
  readonly partitions: Partitions;
}

export class MissingRecords implements MissingRecordsCheck, TransactionalWrites {
  readonly #services: () => Services;
  readonly #peers: Peers;
  /** The producers whose last batch got an error that the application sees. It may commit the rest knowingly. */
  readonly #refused = new WeakMap<Partition, Set<number>>();

  constructor(services: () => Services, peers: Peers) {
    this.#services = services;
    this.#peers = peers;
    lacksRecordsCall.handle(peers, (question, respond) => respond(this.#lacksRecords(question)));
  }

  noteResult(partition: Partition, producerId: number, errorCode: number): void {
    const known = this.#refused.get(partition);
    known?.delete(producerId);
    if (errorCode === ErrorCode.NONE || isRetried(errorCode)) return;
    const refused = (known ?? new Set<number>()).add(producerId);
    if (refused.size > REFUSED_PRODUCERS_MAX) refused.delete(refused.values().next().value!);
    this.#refused.set(partition, refused);
  }

  /** Reports true only on the word of a leader, because the transaction is then aborted. */
  find(producerId: number, added: readonly TopicPartition[], done: (areMissing: boolean) => void): void {
    const { metadata, nodeId } = this.#services();
    const questions = new Map<number, Question>();
    for (const { partition: index, topic } of added) {
      const image = metadata.image.topicsByName.get(topic);
      // The application sees the failure of `sendOffsets()`.
      if (image?.partitions[index] === undefined || topic === CONSUMER_OFFSETS_TOPIC_NAME) continue;
      const { leaderId } = metadata.leadership(image.id, index);
      if (leaderId < 0) continue;
      if (!questions.has(leaderId)) questions.set(leaderId, { producerId, partitions: [] });
      questions.get(leaderId)!.partitions.push({ topicId: image.id, index });
    }
    if (questions.size === 0) return done(false);
    const answers: (boolean | null)[] = [];
    const take = (answer: boolean | null): void => {
      if (answers.push(answer) === questions.size) done(answers.includes(true));
    };
    for (const [leaderId, question] of questions) {
      if (leaderId === nodeId) take(this.#lacksRecords(question));
      else
        lacksRecordsCall.send(this.#peers, leaderId, question, CALL_TIMEOUT_MS, (_error, answer) =>
          take(answer),
        );
    }
  }

  #lacksRecords({ partitions, producerId }: Question): boolean {
    return partitions.some(({ index, topicId }) => {
      const partition = this.#services().partitions.get(topicId, index);
      if (partition?.isReady !== true || this.#refused.get(partition)?.has(producerId)) return false;
      return !partition.hasOpenTransaction(asProducerId(producerId));
    });
  }
}

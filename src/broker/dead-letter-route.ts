/** Appends the dead letters of share groups at the leader of their partition, here or on another broker. */
import { ErrorCode } from '../../protocol';
import type { PeerRequester } from '../cluster/types';
import type { BrokerServices } from '../handlers/handler';
import { ownedMemory } from '../partition/types';
import type { DeadLetterRoute } from '../share/dead-letter-writer';

/** Request: topic id as text, partition index (int32), record batch. Response: error code (int16). */
const TOPIC = 'share-dead-letters';
const INDEX_AT = 36;
const BATCH_AT = INDEX_AT + 4;
const TIMEOUT_MS = 10_000;
/** A response may arrive this much later than the timeout of the append. */
const RESPONSE_GRACE_MS = 1_000;
const PRODUCE_VERSION = 13;

/** @param peers  null for a single broker. */
export function deadLetterRoute(
  services: () => BrokerServices,
  peers: PeerRequester | null,
): DeadLetterRoute {
  const appendHere: DeadLetterRoute['append'] = (topicId, index, records, done) => {
    const partition = services().partitions.get(topicId, index);
    if (partition === undefined) {
      done(ErrorCode.NOT_LEADER_OR_FOLLOWER);
      return;
    }
    partition.append(
      {
        records,
        lease: ownedMemory,
        acks: -1,
        timeoutMs: TIMEOUT_MS,
        apiVersion: PRODUCE_VERSION,
        origin: 'client',
      },
      { ordered() {}, done: ({ errorCode }) => done(errorCode) },
    );
  };
  peers?.onRequest(TOPIC, (_from, body, respond) => {
    const topicId = body.toString('latin1', 0, INDEX_AT);
    appendHere(topicId, body.readInt32BE(INDEX_AT), Buffer.from(body.subarray(BATCH_AT)), (errorCode) => {
      const response = Buffer.alloc(2);
      response.writeInt16BE(errorCode);
      respond(response);
    });
  });
  return {
    append(topicId, index, batch, done) {
      const { metadata, nodeId } = services();
      if (!metadata.image.topicsById.has(topicId)) return done(ErrorCode.UNKNOWN_TOPIC_ID);
      const { leaderId } = metadata.leadership(topicId, index);
      if (leaderId === nodeId) return appendHere(topicId, index, batch, done);
      if (leaderId < 0 || peers === null) return done(ErrorCode.LEADER_NOT_AVAILABLE);
      const head = Buffer.alloc(BATCH_AT);
      head.write(topicId, 'latin1');
      head.writeInt32BE(index, INDEX_AT);
      peers.request(
        leaderId,
        TOPIC,
        Buffer.concat([head, batch]),
        TIMEOUT_MS + RESPONSE_GRACE_MS,
        (_error, response) =>
          done(response?.length === 2 ? (response.readInt16BE(0) as ErrorCode) : ErrorCode.NETWORK_EXCEPTION),
      );
    },
    createTopic(topic, validateOnly, done) {
      const request = { topics: [topic], validateOnly, timeoutMs: TIMEOUT_MS, isAutomatic: true };
      services().metadata.createTopics(request, ([result]) => done(result!.errorCode));
    },
  };
}

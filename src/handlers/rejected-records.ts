/** Records the errors of a Produce request as events. */
import {
  ErrorCode,
  errorName,
  errorOf,
  type InputOf,
  type ProduceRequest,
  type ProduceResponse,
} from '../../protocol';
import { PartitionReplica } from '../partition/replica/partition';
import { principalText } from '../security/principal';
import { logEvent } from '../telemetry/events';
import type { RequestContext } from './handler';

/** A request for thousands of partitions usually fails in all of them for one reason. */
const EVENTS_PER_REQUEST_MAX = 10;

export function noteRejectedRecords(
  { topicData }: ProduceRequest,
  { responses }: Pick<InputOf<typeof ProduceResponse>, 'responses'>,
  { broker, connection, header }: RequestContext,
): void {
  const { topicsById, topicsByName } = broker.metadata.image;
  const clientId = connection.activity?.shortClientId ?? header.clientId ?? '';
  const principal = principalText(connection.session.principal);
  let count = 0;
  for (const { name, partitionResponses, topicId = '' } of responses) {
    const topic = name || (topicsById.get(topicId)?.name ?? topicId);
    for (const { errorCode, errorMessage, index, recordErrors } of partitionResponses) {
      if (errorCode === ErrorCode.NONE) continue;
      if (++count > EVENTS_PER_REQUEST_MAX) return;
      let reason =
        recordErrors?.[0]?.batchIndexErrorMessage ?? errorMessage ?? errorOf(errorCode)?.description;
      const replica = broker.partitions.get(topicsByName.get(topic)?.id ?? '', index);
      if (errorCode === ErrorCode.MESSAGE_TOO_LARGE && replica instanceof PartitionReplica) {
        const sizeBytes = topicData
          .find((one) => (name ? one.name === name : one.topicId === topicId))
          ?.partitionData.find((one) => one.index === index)?.records?.length;
        const limit = replica.config.maxMessageSizeBytes;
        if (sizeBytes !== undefined && sizeBytes > limit)
          reason = `the batch has ${sizeBytes} bytes, and max.message.bytes is ${limit}`;
      }
      logEvent(
        broker.logger,
        'debug',
        { kind: 'records-rejected', topic, partition: index, clientId, principal },
        `${topic}-${index} refused records of client ${clientId}: ${errorName(errorCode)}${reason ? `: ${reason}` : ''}`,
      );
    }
  }
}

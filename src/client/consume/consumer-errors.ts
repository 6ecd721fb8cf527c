import { ErrorCode } from '../../../protocol';
import { partitionName, type TopicPartition } from '../admin/offsets';
import { ResponseError } from '../errors';

export class ConsumerStateError extends Error {
  override readonly name = 'ConsumerStateError';

  constructor(
    readonly code: 'CLOSED' | 'ILLEGAL_STATE',
    message: string,
  ) {
    super(message);
  }
}

export class NoOffsetError extends ConsumerStateError {
  constructor(readonly partitions: readonly TopicPartition[]) {
    super(
      'ILLEGAL_STATE',
      `${partitionName(partitions[0]!)} has no valid offset, and auto.offset.reset is none`,
    );
  }
}

/** Whether one broker does not know a topic, by its name or by its id. */
export const isUnknownTopic = (error: unknown): error is ResponseError =>
  error instanceof ResponseError &&
  (error.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION ||
    error.errorCode === ErrorCode.UNKNOWN_TOPIC_ID);

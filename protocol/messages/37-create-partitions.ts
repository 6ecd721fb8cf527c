import {
  array,
  bool,
  int16,
  int32,
  message,
  nullable,
  string,
  struct,
  type ValueOf,
  withDefault,
} from '../schema';

/**
 * CreatePartitions (key 37): increase the partition count of topics (KIP-195). v3 signals that the client
 * understands quota errors (KIP-599).
 */
export const CreatePartitionsRequest = message({
  name: 'CreatePartitionsRequest',
  apiKey: 37,
  versions: [0, 3],
  flexibleFrom: 2,
  fields: {
    topics: array(
      struct({
        name: string,
        count: int32, // the new total
        // only for the new partitions; null lets the broker choose
        assignments: nullable(
          array(
            struct({
              brokerIds: array(int32),
            }),
          ),
        ),
      }),
    ),
    timeoutMs: int32,
    validateOnly: bool,
  },
});
export type CreatePartitionsRequest = ValueOf<typeof CreatePartitionsRequest>;

/** One result per topic. */
export const CreatePartitionsResponse = message({
  name: 'CreatePartitionsResponse',
  apiKey: 37,
  versions: [0, 3],
  flexibleFrom: 2,
  fields: {
    throttleTimeMs: withDefault(int32, 0),
    results: array(
      struct({
        name: string,
        errorCode: int16,
        errorMessage: withDefault(nullable(string), null),
      }),
    ),
  },
});
export type CreatePartitionsResponse = ValueOf<typeof CreatePartitionsResponse>;

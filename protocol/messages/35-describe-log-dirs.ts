import {
  array,
  bool,
  int16,
  int32,
  int64,
  message,
  nullable,
  since,
  string,
  struct,
  tagged,
  type ValueOf,
  withDefault,
} from '../schema';

/** DescribeLogDirs (key 35): the contents of the log directories (KIP-113); null topics mean all of them. */
export const DescribeLogDirsRequest = message({
  name: 'DescribeLogDirsRequest',
  apiKey: 35,
  versions: [0, 5],
  flexibleFrom: 2,
  fields: {
    topics: nullable(
      array(
        struct({
          topic: string,
          partitions: array(int32),
        }),
      ),
    ),
    includeProblems: tagged(11_000, since(2, bool, false)), // only Pyralog
  },
});
export type DescribeLogDirsRequest = ValueOf<typeof DescribeLogDirsRequest>;

/**
 * Sizes per directory and partition. v3 top-level error; v4 size and free space of the volume (KIP-827); v5
 * whether a directory is cordoned (KIP-1066).
 */
export const DescribeLogDirsResponse = message({
  name: 'DescribeLogDirsResponse',
  apiKey: 35,
  versions: [0, 5],
  flexibleFrom: 2,
  fields: {
    throttleTimeMs: withDefault(int32, 0),
    errorCode: since(3, int16, 0),
    results: array(
      struct({
        errorCode: int16,
        logDir: string,
        topics: array(
          struct({
            name: string,
            partitions: array(
              struct({
                partitionIndex: int32,
                partitionSize: int64,
                offsetLag: int64, // how far behind the high watermark, or the replica it will replace
                isFutureKey: bool, // being filled, to replace the replica in another directory
              }),
            ),
          }),
        ),
        totalBytes: since(4, int64, -1), // -1: not known
        usableBytes: since(4, int64, -1), // -1: not known
        isCordoned: since(5, bool, false),
      }),
    ),
    // Only Pyralog, and only on request: the partitions of the whole cluster that take no writes or have one copy.
    hasProblemList: tagged(11_000, since(2, bool, false)),
    problems: tagged(
      11_001,
      since(
        2,
        array(
          struct({
            topic: string,
            partition: int32,
            effect: string,
            reason: string,
            message: string,
            awaitsLostDisk: tagged(0, withDefault(bool, false)),
          }),
        ),
      ),
    ),
  },
});
export type DescribeLogDirsResponse = ValueOf<typeof DescribeLogDirsResponse>;

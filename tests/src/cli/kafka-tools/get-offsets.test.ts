import { Readable } from 'node:stream';
import { ErrorCode } from '../../../../protocol';
import { runNamed } from '../../../../src/cli/kafka-tools/tools';
import { scriptedBroker } from '../../../support/scripted-broker';

interface ListOffsets {
  readonly topics: readonly { readonly partitions: readonly { readonly partitionIndex: number }[] }[];
}

test('a partition whose leader has moved is printed even if another one fails', async () => {
  const node = { nodeId: 1, host: '127.0.0.1', port: 0 };
  const broker = await scriptedBroker({
    2: ({ topics }: ListOffsets) => {
      const partitions = topics[0]!.partitions.map(({ partitionIndex }) => ({
        partitionIndex,
        errorCode: partitionIndex === 0 ? ErrorCode.UNKNOWN_SERVER_ERROR : 0,
        offset: 7,
      }));
      return { topics: [{ name: 't', partitions }] };
    },
    // The list of all topics still names broker 2, which has gone.
    3: ({ topics }: { readonly topics: unknown }) => {
      const partitions = [0, 1].map((partitionIndex) => ({
        errorCode: 0,
        partitionIndex,
        leaderId: topics === null ? 2 : 1,
        replicaNodes: [1, 2],
        isrNodes: [1],
        offlineReplicas: [],
      }));
      return {
        brokers: [node],
        clusterId: 'c',
        controllerId: 1,
        topics: [{ name: 't', errorCode: 0, partitions }],
      };
    },
  });
  node.port = broker.port;
  const lines: unknown[] = [];
  const print = async (text: string | Uint8Array): Promise<boolean> => lines.push(text) > 0;
  const terminal = { print, tell: print, input: Readable.from([]), isTyped: false };
  try {
    await runNamed('kafka-get-offsets', ['--bootstrap-server', `127.0.0.1:${node.port}`], terminal);
  } finally {
    await broker.close();
  }
  expect(lines).toEqual([expect.stringMatching(/^Skip .* t-0 .*UnknownServerException/), 't:1:7\n']);
});

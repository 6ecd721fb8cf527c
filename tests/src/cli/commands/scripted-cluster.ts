/** Runs `pyralog cluster` against one scripted broker, which responds for all nodes of a cluster in a given state. */
import { apiByKey } from '../../../../protocol';
import { clusterCommand } from '../../../../src/cli/commands/cluster';
import { METADATA_VERSION, METADATA_VERSION_LEVEL } from '../../../../src/metadata/features';
import { runCommand } from '../../../support/admin-broker';
import { type Script, scriptedBroker } from '../../../support/scripted-broker';

const Api = {
  metadata: 3,
  versions: 18,
  configs: 32,
  logDirs: 35,
  alterConfigs: 44,
  reassignments: 46,
  quorum: 55,
  cluster: 60,
} as const;
const OK = { errorCode: 0, errorMessage: null };

const DEFAULTS = {
  /** One broker for each character, which is its rack or `-`. */
  racks: '----',
  /** Those that are not brokers are controllers. */
  voters: [0, 1, 2],
  down: [] as number[],
  /** Of the only partition, t-0. */
  replicas: [0, 1, 2],
  /** The reasons of the problems that the broker reports. */
  problems: [] as string[],
  /** The successive responses by report. After them the broker does not know the report. */
  reports: {} as Record<string, unknown[]>,
};

export type ClusterState = Partial<typeof DEFAULTS>;

export async function runOnCluster(line: string, changes: ClusterState): Promise<string> {
  const state = structuredClone({ ...DEFAULTS, ...changes });
  const { down, problems, racks, reports, voters } = state;
  const brokers = (): { nodeId: number }[] =>
    [...racks].map((rack, id) => ({
      nodeId: id,
      brokerId: id,
      host: '127.0.0.1',
      port,
      rack: rack === '-' ? null : rack,
    }));
  const partition = () => ({
    ...OK,
    partitionIndex: 0,
    leaderId: 0,
    replicaNodes: state.replicas,
    isrNodes: state.replicas,
  });
  const configs = Object.entries({ 'retention.ms': '1000', 'min.insync.replicas': '1' }).map(
    ([name, value]) => ({ name, value, readOnly: false, isSensitive: false }),
  );
  const currentVoters = voters.map((replicaId) => ({ replicaId, logEndOffset: 0, lastFetchTimestamp: 0 }));
  const quorum = {
    ...OK,
    partitionIndex: 0,
    leaderId: voters[0],
    leaderEpoch: 1,
    highWatermark: 0,
    currentVoters,
    observers: [],
  };
  const scripts: Record<number, Script> = {
    [Api.versions]: () => versionsWith(METADATA_VERSION_LEVEL),
    [Api.metadata]: () => ({
      brokers: brokers().filter(({ nodeId }) => !down.includes(nodeId)),
      topics: [{ ...OK, name: 't', partitions: [partition()] }],
    }),
    [Api.configs]: ({ resources }: { resources: object[] }) => ({
      results: resources.map((resource) => ({ ...OK, ...resource, configs })),
    }),
    [Api.logDirs]: () => ({
      results: [{ ...OK, logDir: 'data', topics: [] }],
      hasProblemList: true,
      problems: problems.map((reason) => ({
        topic: 't',
        partition: 0,
        effect: 'at-risk',
        reason,
        message: reason,
      })),
    }),
    // The only change is a drain of broker 0, which completes at once.
    [Api.alterConfigs]: ({ resources }: { resources: object[] }) => {
      state.replicas = [1, 2, 3];
      return { responses: resources.map((resource) => ({ ...OK, ...resource })) };
    },
    [Api.reassignments]: () => ({ ...OK, topics: [] }),
    [Api.quorum]: () => ({ ...OK, topics: [{ topicName: '__cluster_metadata', partitions: [quorum] }] }),
    [Api.cluster]: ({ reportQuery }: { reportQuery: Buffer | null }) => {
      const report = reports[JSON.parse(String(reportQuery))?.name]?.shift();
      return {
        ...OK,
        clusterId: 'id',
        brokers: brokers(),
        report: report === undefined ? null : Buffer.from(JSON.stringify(report)),
      };
    },
  };
  const { close, port } = await scriptedBroker(scripts);
  return runCommand(clusterCommand, [...line.split(' '), '-b', `127.0.0.1:${port}`]).finally(close);
}

const versionsWith = (level: number) => ({
  ...OK,
  apiKeys: Object.values(Api).map((apiKey) => ({
    apiKey,
    minVersion: 0,
    maxVersion: apiByKey(apiKey)!.request.versions[1],
  })),
  supportedFeatures: [{ name: METADATA_VERSION, minVersion: 1, maxVersion: level }],
  finalizedFeatures: [{ name: METADATA_VERSION, minVersionLevel: level, maxVersionLevel: level }],
});

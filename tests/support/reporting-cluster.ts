import { Cluster } from '../../src/client/cluster';
import { type ScriptedBroker, scriptedBroker } from './scripted-broker';

const METADATA = 3;
const DESCRIBE_CLUSTER = 60;

/** The report of a broker; undefined if it does not know that report. */
type ReportScript = (
  nodeId: number,
  query: { readonly name: string; readonly action?: string; readonly fromIndex?: number },
) => unknown;

/** Runs `work` with a client of the scripted brokers 0 and 1. */
export async function withReportingCluster<T>(
  script: ReportScript,
  work: (cluster: Cluster) => Promise<T>,
  topics: readonly object[] = [],
): Promise<T> {
  const brokers: ScriptedBroker[] = [];
  const addresses = () => brokers.map(({ port }, nodeId) => ({ nodeId, host: '127.0.0.1', port }));
  for (const nodeId of [0, 1]) {
    brokers.push(
      await scriptedBroker({
        [METADATA]: () => ({ brokers: addresses(), topics }),
        [DESCRIBE_CLUSTER]: ({ reportQuery }: { reportQuery: Buffer }) => {
          const report = script(nodeId, JSON.parse(String(reportQuery)));
          return {
            errorCode: 0,
            clusterId: 'id',
            brokers: [],
            ...(report !== undefined && { report: Buffer.from(JSON.stringify(report)) }),
          };
        },
      }),
    );
  }
  const cluster = new Cluster({ bootstrap: addresses(), clientId: 'test', timeoutMs: 30_000 });
  try {
    return await work(cluster);
  } finally {
    await cluster.close();
    for (const broker of brokers) await broker.close();
  }
}

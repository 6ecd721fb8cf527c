import { requestStopCheck } from '../../../../src/client/admin/stop-check';
import { Cluster } from '../../../../src/client/cluster';
import { scriptedBroker } from '../../../support/scripted-broker';

/** @param reports  What each broker responds: the text of a report, null for none, or `close`. */
async function ask(nodeId: number, reports: (string | null)[]) {
  const asked: number[] = [];
  const brokers = reports.map((_, at) => ({ nodeId: at + 1, host: '127.0.0.1', port: 0 }));
  const view = { errorCode: 0, clusterId: 'c', controllerId: 1, brokers: [], topics: [] };
  const servers = await Promise.all(
    reports.map((text, at) =>
      scriptedBroker({
        3: () => ({ ...view, brokers }),
        60: () => {
          asked.push(at + 1);
          return text === 'close' ? text : { ...view, report: text && Buffer.from(text) };
        },
      }),
    ),
  );
  for (const [at, { port }] of servers.entries()) brokers[at]!.port = port;
  const cluster = new Cluster({ bootstrap: brokers, clientId: 'test', timeoutMs: 30_000 });
  const result = await requestStopCheck(cluster, nodeId).catch((error: Error) => error.name);
  for (const one of [cluster, ...servers]) await one.close();
  return { asked, result };
}

test.each<[number, (string | null)[], number[], unknown]>([
  [1, [null, null, null], [2, 3, 1], undefined],
  [2, [null, null, null], [1, 3, 2], undefined],
  [3, ['close', '{"obstacles":[]}', null], [1, 2], { obstacles: [] }],
  [2, ['null', '{}'], [1], null],
  [2, ['close', null], [1, 2], 'BrokerConnectionError'],
  [2, ['{', '{}'], [1], 'SyntaxError'],
])('for node %d and the responses %j, the brokers %j are asked', async (nodeId, reports, asked, result) => {
  expect(await ask(nodeId, reports)).toEqual({ asked, result });
});

/** A quorum grows as Kafka's manual says: with its tools, which talk to the controllers' own listeners. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type BrokerProcess, startBrokerProcess } from '../../tests/support/broker-process';
import { freePorts } from '../../tests/support/ports';
import { type ToolName, toolOk } from '../java/tools';
import { runOk } from '../process';
import type { Report } from '../report';

const CLUSTER_ID = 'MkU3OEVBNTcwNTJENDM2Qk';

export async function growsQuorum(folder: string, report: Report): Promise<void> {
  const ports = await freePorts(2);
  const address = (nodeId: number): string => `127.0.0.1:${ports[nodeId - 1]}`;
  const fileOf = (nodeId: number): string => join(folder, `controller-${nodeId}.properties`);
  const controllers: BrokerProcess[] = [];
  const start = async (nodeId: number, role: string): Promise<void> => {
    const lines = [
      'process.roles=controller',
      `node.id=${nodeId}`,
      `controller.quorum.bootstrap.servers=${address(1)}`,
      `listeners=CONTROLLER://${address(nodeId)}`,
      'controller.listener.names=CONTROLLER',
      `log.dirs=${join(folder, `controller-${nodeId}`)}`,
    ];
    writeFileSync(fileOf(nodeId), lines.join('\n'));
    const format = ['kafka-storage', 'format', '-t', CLUSTER_ID, '-c', fileOf(nodeId), role];
    await runOk(process.execPath, ['dist/pyralog.js', ...format]);
    const options = { name: `controller ${nodeId}`, args: [fileOf(nodeId)], port: ports[nodeId - 1]! };
    controllers.push(await startBrokerProcess(options));
  };
  const request = (nodeId: number, name: ToolName, ...args: string[]): Promise<string> =>
    toolOk(name, ['--bootstrap-controller', address(nodeId), ...args]);
  try {
    await report.case('--bootstrap-controller: add-controller, describe, features', async () => {
      await start(1, '--standalone');
      await start(2, '--no-initial-controllers');
      // A node answers when it has joined.
      assert.match(
        await request(2, 'kafka-features', 'describe'),
        /metadata\.version.*FinalizedVersionLevel: 4\.4/,
      );
      assert.match(
        await request(1, 'kafka-metadata-quorum', '--command-config', fileOf(2), 'add-controller'),
        /Added controller 2/,
      );
      const status = await request(2, 'kafka-metadata-quorum', 'describe', '--status');
      assert.match(status, /LeaderId:\s+1\n/);
      const voters = JSON.parse(/CurrentVoters:(.*)/.exec(status)![1]!) as { endpoints: string[] }[];
      assert.deepEqual(
        voters.map(({ endpoints }) => endpoints),
        [1, 2].map((nodeId) => [`CONTROLLER://${address(nodeId)}`]),
      );
    });
  } finally {
    await Promise.all(controllers.map((controller) => controller.kill()));
  }
}

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { defaultBrokerConfig } from '../../../src/config/broker-config';
import { ResourceType } from '../../../src/config/config-entry';
import { alterSettings } from '../../../src/handlers/alter-settings';
import { type DirectoryBroker, startInDirectory } from '../../../src/launch/directory-broker';
import { certificatePath } from '../../support/certificates';
import { lineLogger, replicasPerTurn } from '../../support/fixtures';
import { freePorts } from '../../support/ports';
import { waitUntil } from '../../support/wait';

const folder = mkdtempSync(join(tmpdir(), 'pyralog-altered-tls-'));
const lines: string[] = [];
const running: DirectoryBroker[] = [];
afterAll(async () => {
  await Promise.all(running.map((broker) => broker.stop()));
  rmSync(folder, { recursive: true });
});

test('a broker rejoins its cluster after the authority of the links was replaced through altered settings', async () => {
  const nodes = [0, 1];
  const ports = await freePorts(4);
  const start = async (node: number): Promise<void> => {
    running[node] = await startInDirectory({
      directory: join(folder, String(node)),
      config: defaultBrokerConfig({
        'node.id': String(node),
        'controller.quorum.voters': nodes.map((id) => `${id}@127.0.0.1:${ports[id]}`).join(),
        listeners: `PLAINTEXT://127.0.0.1:${ports[2 + node]},CONTROLLER://127.0.0.1:${ports[node]}`,
        'controller.listener.names': 'CONTROLLER',
        'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,CONTROLLER:SSL',
        'ssl.keystore.location': certificatePath('broker'),
        'ssl.truststore.location': certificatePath('ca'),
        'ssl.client.auth': 'required',
        'cluster.silence.limit.ms': '3000',
        'journal.file.bytes': '1048576',
      }),
      logger: lineLogger(lines),
      replicasPerTurn,
    });
  };
  await Promise.all(nodes.map(start));
  const changes = Object.entries({ keystore: 'other/broker', truststore: 'other/ca' }).map(
    ([store, file]) => ({
      name: `listener.name.controller.ssl.${store}.location`,
      operation: 'set' as const,
      value: certificatePath(file),
    }),
  );
  const isAltered = (node: number): boolean => running[node]!.services.config.dynamic.broker.size === 2;
  for (const node of nodes) {
    const resource = { type: ResourceType.broker, name: String(node), changes, replacesAll: false };
    const verdicts = await alterSettings(running[node]!.services, [resource], false);
    expect(verdicts).toEqual([{ errorCode: 0, errorMessage: null }]);
    await waitUntil('the settings to apply', () => isAltered(node));
  }
  await running[1]!.stop();
  await start(1);
  expect(isAltered(1)).toBe(true);
});

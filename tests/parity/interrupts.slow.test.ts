// Ctrl-C ends a consumer whatever its broker does. Each timeout is an hour, so a command that waits for one fails its test.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { Cluster } from '../../src/client/cluster';
import { Producer } from '../../src/client/produce/producer';
import { startBrokerProcess } from '../support/broker-process';
import { scriptedBroker } from '../support/scripted-broker';
import { waitUntil } from '../support/wait';

const TOOL =
  'kafka-console-consumer --topic t --from-beginning --command-property default.api.timeout.ms=3600000';
const CONSUME = 'consume t --timeout 3600000';

function start(line: string, port: number) {
  const address = [line.startsWith('kafka-') ? '--bootstrap-server' : '-b', `127.0.0.1:${port}`];
  const child = spawn(process.execPath, ['dist/pyralog.js', ...line.split(' '), ...address]);
  const firstOutput = once(child.stdout, 'data');
  const ended = once(child, 'exit').then(([code, signal]) => code ?? signal);
  return { child, firstOutput, ended };
}

async function interrupt(commands: readonly ReturnType<typeof start>[]): Promise<unknown[]> {
  for (const { child } of commands) child.kill('SIGINT');
  const isOver = ({ child }: (typeof commands)[number]) =>
    child.exitCode !== null || child.signalCode !== null;
  await waitUntil('the commands to end', () => commands.every(isOver)).finally(() => {
    for (const { child } of commands) child.kill('SIGKILL');
  });
  return Promise.all(commands.map(({ ended }) => ended));
}

test.each(['SIGSTOP', 'SIGKILL'] as const)('directly after the broker got %s', async (signal) => {
  const broker = await startBrokerProcess({
    args: '--memory --port 0 --host 127.0.0.1 --admin-port -1'.split(' '),
  });
  const { port } = broker;
  const cluster = new Cluster({
    bootstrap: [{ host: '127.0.0.1', port }],
    clientId: 'test',
    timeoutMs: 60_000,
  });
  try {
    const producer = new Producer(cluster, {
      topic: 't',
      acks: -1,
      compression: 0,
      partition: 0,
      allowAutoTopicCreation: true,
    });
    await producer.start();
    await producer.write([{ timestamp: Date.now(), key: null, value: Buffer.from('a') }]);
    const commands = [CONSUME, `${CONSUME} -g one`, TOOL, `${TOOL} --group two`].map((line) =>
      start(line, port),
    );
    await Promise.all(commands.map(({ firstOutput }) => firstOutput));
    broker.child.kill(signal);
    expect(await interrupt(commands)).toEqual([0, 0, 130, 130]);
  } finally {
    cluster.destroy();
    await broker.kill();
  }
});

test('while the broker accepts connections and never responds', async () => {
  const broker = await scriptedBroker({ 18: () => null });
  try {
    const lines = [CONSUME, `${CONSUME} -e -g one`, `${CONSUME} --table`, TOOL, `perf ${CONSUME}`];
    const commands = lines.map((line) => start(line, broker.port));
    await waitUntil('the first requests', () => broker.requests.length === lines.length);
    expect(await interrupt(commands)).toEqual([0, 130, 130, 130, 'SIGINT']);
  } finally {
    await broker.close();
  }
});

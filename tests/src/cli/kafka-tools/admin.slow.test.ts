// The admin tools on a cluster. `UPDATE=1 npm run compat -- kafka-tools-admin` records the script with Kafka's tools.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type AdminCluster, replayOnCluster, startAdminCluster } from '../../../support/admin-cluster';
import { runOwn } from '../../../support/tool-script';
import { waitUntil } from '../../../support/wait';

test("the admin tools print what Kafka's print, and exit with the same codes", async () => {
  const script = readFileSync(join(__dirname, 'admin.txt'), 'utf8');
  expect(await replayOnCluster(script, runOwn)).toBe(script);
}, 120_000);

describe('changes to a cluster', () => {
  const folder = mkdtempSync(join(tmpdir(), 'pyralog-admin-'));
  let cluster: AdminCluster;
  beforeAll(async () => {
    cluster = await startAdminCluster();
  });
  afterAll(async () => {
    await cluster.stop();
    rmSync(folder, { recursive: true });
  });
  const fileOf = (name: string, content: string): string => {
    writeFileSync(join(folder, name), content);
    return join(folder, name);
  };
  const run = async (line: string, ...more: readonly string[]): Promise<string> => {
    await cluster.settle();
    const [name, ...args] = line.split(' ');
    const { code, stderr, stdout } = await runOwn(
      name!,
      [...args, ...more, '--bootstrap-server', cluster.bootstrap],
      '',
    );
    expect({ code, output: code === 0 ? '' : stdout + stderr }).toEqual({ code: 0, output: '' });
    return stdout;
  };

  test('a throttled reassignment is listed, cancelled, and completed without the throttle', async () => {
    await run('kafka-topics --create --topic large --replica-assignment 1');
    await run('kafka-producer-perf-test --topic large --num-records 10 --record-size 500000 --throughput -1');
    const plan = fileOf('plan.json', '{"partitions":[{"topic":"large","partition":0,"replicas":[2]}]}');
    const reassign = (args: string) =>
      run(`kafka-reassign-partitions ${args} --reassignment-json-file`, plan);
    await reassign('--execute --throttle 1000');
    expect(await run('kafka-reassign-partitions --list')).toContain(
      'large-0: replicas: 2,1. adding: 2. removing: 1.',
    );
    expect(await reassign('--verify')).toMatch(/is still in progress\.\n\n$/);
    expect(await reassign('--cancel')).toContain(
      'Successfully cancelled partition reassignment for: large-0',
    );
    await reassign('--execute');
    await waitUntil('the reassignment', async () => (await reassign('--verify')).includes('is completed'));
  });

  test('a controller listener clears the throttles of all brokers', async () => {
    const rate = 'leader.replication.throttled.rate';
    const plan = fileOf('cancel.json', '{"partitions":[{"topic":"moved","partition":0,"replicas":[1,2]}]}');
    await run('kafka-topics --create --topic moved --replica-assignment 1:2');
    for (const id of [1, 2]) await run(`kafka-configs --alter --broker ${id} --add-config ${rate}=5`);
    const args = [
      '--cancel',
      '--reassignment-json-file',
      plan,
      '--bootstrap-controller',
      cluster.addresses!.QUORUM1!,
    ];
    expect(await runOwn('kafka-reassign-partitions', args, '')).toMatchObject({ code: 0 });
    for (const id of [1, 2]) expect(await run(`kafka-configs --describe --broker ${id}`)).not.toContain(rate);
  });

  test("--payload-delimiter has the syntax of Java's patterns", async () => {
    await run('kafka-topics --create --topic payloads --replica-assignment 1');
    const output = await run(
      'kafka-producer-perf-test --topic payloads --num-records 1 --throughput -1 --payload-delimiter (\\p{Punct}) --payload-file',
      fileOf('payloads', 'a;b!c'),
    );
    expect(output).toContain('Number of records read: 3');
  });

  test('an upgrade to a release skips the features that the cluster does not have', async () => {
    const server = ['--bootstrap-server', cluster.bootstrap];
    const lowered = await runOwn(
      'kafka-features',
      [...server, 'downgrade', '--feature', 'share.version=1'],
      '',
    );
    expect(lowered.code).toBe(0);
    const args = [...server, 'upgrade', '--release-version', '4.4'];
    const { code, stderr, stdout } = await runOwn('kafka-features', args, '');
    expect(code).toBe(0);
    expect(stderr).toContain('Skipping kraft.version');
    expect(stdout).toContain('share.version was upgraded to 2.');
    expect(stdout).toContain('streams.version');
    expect(stdout).not.toContain('kraft.version');
  });

  test('a voter is removed, and added again from its configuration', async () => {
    const replication = () => run('kafka-metadata-quorum describe --replication');
    const [, id, directoryId] = /^(\d) *\t(\S+).*Follower/m.exec(await replication())!;
    await run(`kafka-metadata-quorum remove-controller -i ${id} -d ${directoryId}`);
    await waitUntil('an observer', async () => (await replication()).includes('Observer'));
    fileOf('meta.properties', `directory.id=${directoryId}`);
    const config = fileOf(
      'controller.properties',
      `node.id=${id}\nprocess.roles=broker,controller\nlog.dirs=${folder.replaceAll('\\', '/')}\n` +
        `controller.listener.names=CONTROLLER\nlisteners=CONTROLLER://${cluster.addresses![`QUORUM${id}`]}`,
    );
    await run('kafka-metadata-quorum add-controller --command-config', config);
    expect(await replication()).toContain('Follower');
  });
});

import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parse } from 'yaml';
import { readBack, write } from '../../tests/chaos/clients';
import { Ledger } from '../../tests/chaos/ledger';
import { freePorts } from '../../tests/support/ports';
import { waitUntil } from '../../tests/support/wait';
import { runOk } from '../process';
import type { Report } from '../report';
import type { Suite } from '../suite';
import { ControlPlane, installKubernetes } from './control-plane';
import { PodRunner, podAddress } from './pod-runner';

const CHART = 'docker/chart';
/** A release whose chart set no cluster id. */
const EARLIER_RELEASE = 'ff6f9f6b';
const CASE_TIMEOUT_MS = 420_000;
const PARTITIONS = 3;
const DATA = '/var/lib/kafka/data/pyralog';

/** A release named `pyralog` in a namespace of its own, whose pods run as processes. */
class Release {
  private constructor(
    readonly plane: ControlPlane,
    readonly namespace: string,
    readonly pods: PodRunner,
    readonly ports: Readonly<Record<'client' | 'controller' | 'admin', number>>,
  ) {}

  /** @param secret  The data of the Secret `credentials`. */
  static async create(
    plane: ControlPlane,
    folder: string,
    namespace: string,
    secret: Record<string, string>,
  ) {
    const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' };
    await plane.send('POST', '/api/v1/namespaces', { metadata: { name: namespace, labels } });
    await plane.send('POST', `/api/v1/namespaces/${namespace}/secrets`, {
      metadata: { name: 'credentials' },
      stringData: secret,
    });
    const [client, controller, admin] = await freePorts(3);
    const ports = { client: client!, controller: controller!, admin: admin! };
    return new Release(plane, namespace, new PodRunner(plane, namespace, folder), ports);
  }

  get bootstrap(): string {
    return [0, 1, 2].map((index) => `${podAddress(`pyralog-${index}`)}:${this.ports.client}`).join();
  }

  /** Installs or upgrades, and by default waits until all pods are updated and ready. */
  async apply(values: object, { chart = CHART, waits = true } = {}): Promise<void> {
    const args = ['upgrade', '--install', 'pyralog', chart, '-n', this.namespace, '-f', '-'];
    if (waits) args.push('--wait');
    const applied = this.plane.helm(args, JSON.stringify({ ports: this.ports, ...values }));
    const finished = await Promise.race([applied, this.pods.done]);
    assert.equal(finished?.code, 0, finished?.stderr);
  }

  pyralog(line: string, env: Record<string, string> = {}, input = ''): Promise<string> {
    const args = ['dist/pyralog.js', ...line.split(' '), '-b', this.bootstrap, '--timeout', '30000'];
    return runOk(process.execPath, args, { env, input });
  }

  /** Id, state and role of each node. */
  async nodes(): Promise<readonly string[]> {
    const { nodes } = JSON.parse(await this.pyralog('cluster status --json'));
    return nodes.map(({ id, quorum, state }: Record<string, string>) =>
      [id, state, quorum === 'observer' ? quorum : 'voter'].join(' '),
    );
  }
}

const secretRef = (key: string) => ({ name: 'credentials', key });

const plainValues = {
  backupClaim: 'shared',
  config: {
    'offsets.topic.num.partitions': 3,
    'log.retention.ms': 86_400_000_000,
    'broker.rack': 'a$(POD_NAME)$$',
  },
  secretConfig: { 'admin.token': secretRef('token') },
  seeds: [
    { topic: 'stream', partitions: PARTITIONS, replicas: 3, configs: { 'min.insync.replicas': '2' } },
    { topic: 'greetings', value: '<hello>' },
  ],
};

async function installs(release: Release): Promise<void> {
  await release.apply(plainValues);
  assert.deepEqual(await release.nodes(), ['0 up voter', '1 up voter', '2 up voter']);
  const seeded = (): Promise<string> => release.pyralog('consume greetings -e').catch(() => '');
  await waitUntil('the seeds', async () => (await seeded()) === '<hello>\n');
  assert.match(await release.pyralog('cluster status'), / a\$\(POD_NAME\)\$\$ /);
  assert.match(await release.pyralog('topic describe stream --all-configs'), /^retention\.ms +86400000000$/m);
  const metrics = `http://${podAddress('pyralog-0')}:${release.ports.admin}/metrics`;
  assert.equal((await fetch(metrics)).status, 401);
  assert.equal((await fetch(metrics, { headers: { authorization: 'Bearer admin-token' } })).status, 200);
}

async function upgradesUnderLoad(release: Release): Promise<void> {
  // A missing partition shows in the events below only when the controller is slow.
  const path = `/apis/apps/v1/namespaces/${release.namespace}/statefulsets/pyralog`;
  const { spec } = await release.plane.send<{ spec: { updateStrategy: object } }>('GET', path);
  assert.deepEqual(spec.updateStrategy, { type: 'RollingUpdate', rollingUpdate: { partition: 0 } });
  let isOver = false;
  const ledger = new Ledger(PARTITIONS);
  const load = { bootstrap: release.bootstrap, topic: 'stream', ledger, isOver: () => isOver };
  const writers = ledger.acknowledged.map((_, partition) =>
    write(load, partition, { acks: -1, batchRecords: 10, recordsPerS: 100 }),
  );
  await release.pods.exec('pyralog-0', 'pyralog cluster can-stop 2 --wait');
  const before = release.pods.events.length;
  const upgrade = release.apply({ ...plainValues, podAnnotations: { revision: '2' } }).finally(() => {
    isOver = true;
  });
  await Promise.all([upgrade, ...writers]);
  assert.deepEqual(
    release.pods.events.slice(before),
    [2, 1, 0].flatMap((index) => ['stop', 'start', 'ready'].map((event) => `${event} pyralog-${index}`)),
  );
  const { acknowledged, duplicated, lost } = ledger.check(await readBack(load));
  assert.ok(acknowledged > 0);
  assert.deepEqual({ lost, duplicated }, { lost: 0, duplicated: 0 });
}

async function scales(release: Release): Promise<void> {
  const before = release.pods.events.length;
  await release.apply({ ...plainValues, podAnnotations: { revision: '2' }, replicas: 4 });
  assert.deepEqual(release.pods.events.slice(before), ['start pyralog-3', 'ready pyralog-3']);
  await release.pyralog('cluster add 3');
  assert.deepEqual(await release.nodes(), ['0 up voter', '1 up voter', '2 up voter', '3 up observer']);
}

const PODS = ['pyralog-0', 'pyralog-1', 'pyralog-2'];
const grownValues = { voters: 1, config: { 'offsets.topic.num.partitions': 3 } };

async function writeGreeting(release: Release, replicas: number): Promise<void> {
  await release.pyralog(`topic create greetings -p 1 -r ${replicas}`);
  await release.pyralog('produce greetings', {}, 'hello\n');
}

/** The release has not been upgraded, so it still has the permission of its installation. */
async function founderRejoins(release: Release): Promise<void> {
  const { pods } = release;
  await release.apply(grownValues);
  assert.match(pods.get('pyralog-0')!.process.log(), /Founded cluster [\da-f]{21}A/);
  for (const id of [1, 2]) await release.pyralog(`cluster add ${id} --voter`);
  await writeGreeting(release, 3);
  // As with an outdated DNS record, the other pods do not reach the new one.
  const others = PODS.slice(1).map((name) => pods.get(name)!.process.child);
  for (const child of others) child.kill('SIGSTOP');
  await pods.replace('pyralog-0', { isWiped: true });
  const { process: founder } = pods.get('pyralog-0')!;
  await founder.waitUntil('the founder to wait', () => founder.log().includes('waits for its cluster'));
  for (const child of others) child.kill('SIGCONT');
  await pods.untilReady('pyralog-0');
  assert.equal(await release.pyralog('consume greetings -e'), 'hello\n');
}

/** The steps of docs/operate/kubernetes.md. */
async function recovers(release: Release): Promise<void> {
  const { pods } = release;
  await release.apply({ ...grownValues, maintenance: true }, { waits: false });
  await Promise.all(PODS.map((name) => pods.replace(name, { isWiped: name !== 'pyralog-2' })));
  await pods.exec('pyralog-2', `pyralog cluster recover ${DATA} --lost 0,1 --yes`);
  await release.apply(grownValues, { waits: false });
  // The rolling update replaces the last pod, and then waits for it.
  for (const name of PODS.slice(0, -1)) await pods.replace(name);
  await pods.untilReady(...PODS);
  assert.equal(await release.pyralog('consume greetings -e'), 'hello\n');
}

/** The steps of docs/operate/kubernetes.md, with three voters and an observer. */
async function restores(release: Release): Promise<void> {
  const { pods } = release;
  const names = [...PODS, 'pyralog-3'];
  const values = { ...plainValues, replicas: names.length };
  await release.pyralog('produce greetings', {}, 'saved\n');
  await pods.exec('pyralog-0', 'pyralog cluster backup /backups/monday');
  await release.pyralog('produce greetings', {}, 'not saved\n');
  await pods.exec('pyralog-0', 'pyralog cluster backups verify /backups/monday');
  await release.apply({ ...values, maintenance: true }, { waits: false });
  await Promise.all(names.map((name) => pods.replace(name)));
  for (const [id, name] of names.entries()) {
    await pods.exec(name, `mv ${DATA} ${DATA}.old`);
    await pods.exec(
      name,
      `pyralog cluster restore /backups/monday ${DATA} --only-node ${id} --restore-id first`,
    );
  }
  await release.apply(values, { waits: false });
  for (const name of names.slice(0, -1)) await pods.replace(name);
  await pods.untilReady(...names);
  await pods.exec('pyralog-0', 'pyralog cluster verify');
  assert.equal(await release.pyralog('consume greetings -e'), '<hello>\nsaved\n');
}

async function upgradesEarlierChart(release: Release, folder: string): Promise<void> {
  const chart = join(folder, 'earlier.tgz');
  await runOk('git', ['archive', '--prefix=pyralog/', '-o', chart, `${EARLIER_RELEASE}:${CHART}`]);
  await release.apply({ ...grownValues, replicas: 1 }, { chart });
  await writeGreeting(release, 1);
  await release.apply({ ...grownValues, replicas: 2 });
  await release.pods.replace('pyralog-1', { isWiped: true });
  await release.pods.untilReady('pyralog-0', 'pyralog-1');
  assert.deepEqual(await release.nodes(), ['0 up voter', '1 up observer']);
  assert.equal(await release.pyralog('consume greetings -e'), 'hello\n');
}

async function installsAlerts(plane: ControlPlane): Promise<void> {
  const values = ['--set=monitoring.alerts=true', '--set=monitoring.labels.release=main'];
  const { stdout } = await plane.helm([
    'template',
    CHART,
    '--show-only=templates/monitoring.yaml',
    ...values,
  ]);
  const { metadata, spec } = parse(stdout);
  assert.deepEqual(spec, parse(readFileSync(join(CHART, 'alerts.yaml'), 'utf8')));
  assert.equal(metadata.labels.release, 'main');
  assert.doesNotMatch((await plane.helm(['template', CHART])).stdout, /PrometheusRule/);
}

async function permitsFounding(plane: ControlPlane): Promise<void> {
  const render = async (...args: string[]) => (await plane.helm(['template', CHART, ...args])).stdout;
  for (const [args, nodes] of [
    [['--set=replicas=5'], 5],
    [['--set=founding=false'], 0],
    [['--is-upgrade'], 0],
    [['--is-upgrade', '--set=founding=true'], 3],
  ] as const)
    assert.match(await render(...args), new RegExp(`nodes: "${nodes}"`));
  assert.equal(await render(), await render());
  const idIn = async (namespace: string) => /cluster\.id=(\w+)/.exec(await render('-n', namespace))![1];
  assert.notEqual(await idIn('one'), await idIn('other'));
}

const JAAS =
  'org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" password="secret" user_admin="secret";';

/** The example of docs/operate/kubernetes.md, with one of the two JAAS lines in a mounted file. */
async function authenticates(release: Release): Promise<void> {
  await release.apply({
    securityProtocol: 'SASL_PLAINTEXT',
    config: {
      'sasl.enabled.mechanisms': 'PLAIN',
      'sasl.mechanism.controller.protocol': 'PLAIN',
      'java.security.auth.login.config': '/etc/pyralog/secrets/credentials/jaas.conf',
    },
    secretConfig: {
      'admin.token': secretRef('token'),
      'listener.name.client.plain.sasl.jaas.config': secretRef('jaas'),
    },
    secretMounts: ['credentials'],
  });
  const env = { PYRALOG_PASSWORD: 'secret' };
  const { nodes } = JSON.parse(
    await release.pyralog('cluster status --json --sasl admin --sasl-mechanism PLAIN', env),
  );
  assert.equal(nodes.length, 3);
  await assert.rejects(release.pyralog('topic list'));
}

async function rejectsMistakes(plane: ControlPlane): Promise<void> {
  for (const [values, message] of [
    [{ replicas: 1 }, 'voters=3 needs as many pods'],
    [{ config: { 'node.id': 7 } }, 'node.id is set by the chart'],
    [{ securityProtocol: 'SSL' }, 'needs admin.token'],
    [{ replicaCount: 5 }, 'replicaCount'],
    [{ config: { num: { partitions: 3 } } }, 'config/num'],
  ] as const) {
    const { code, stderr } = await plane.helm(['template', CHART, '-f', '-'], JSON.stringify(values));
    assert.ok(code !== 0 && stderr.includes(message), `${JSON.stringify(values)}: ${stderr}`);
  }
}

async function runCases(plane: ControlPlane, folder: string, report: Report): Promise<void> {
  const check = (name: string, body: () => Promise<void>) => report.case(name, body, CASE_TIMEOUT_MS);
  await check('helm lint accepts the chart', async () => {
    const { code, stdout } = await plane.helm(['lint', '--strict', CHART]);
    assert.equal(code, 0, stdout);
  });
  await check('the alerts are installed on request', () => installsAlerts(plane));
  await check('values that cannot work are rejected', () => rejectsMistakes(plane));
  await check('the ports of the registry and the HTTP API reach the broker and both Services', async () => {
    const values = JSON.stringify({ ports: { registry: 8081, rest: 8082 } });
    const { stderr, stdout } = await plane.helm(['template', CHART, '-f', '-'], values);
    const pattern = /--override=(?:registry\.port=8081|rest\.port=8082)"| port: 808[12]$/gm;
    assert.equal(stdout.match(pattern)?.length, 6, stdout + stderr);
  });
  await check(
    'brokers plan for the memory limit and never for the request, unless the total is set',
    async () => {
      for (const [values, expected] of [
        [{}, []],
        [{ resources: { limits: { memory: '1Gi' } } }, ['bytes=$(MEMORY_BYTES)', 'limits.memory']],
        [{ config: { 'total.memory.bytes': 300_000_000 } }, ['bytes=300000000']],
        [{ resources: { requests: { memory: null } } }, []],
      ]) {
        const { code, stderr, stdout } = await plane.helm(
          ['template', CHART, '-f', '-'],
          JSON.stringify(values),
        );
        assert.equal(code, 0, stderr);
        assert.deepEqual(
          [...(stdout.match(/(?<=total\.memory\.)[^"]+|(?<=resource: )[\w.]+/g) ?? [])],
          expected,
        );
      }
    },
  );
  await check('only an installation permits founding, and each release has its own id', () =>
    permitsFounding(plane),
  );
  const plain = await Release.create(plane, folder, 'plain', { token: 'admin-token' });
  try {
    await check('three pods form a cluster, with settings, seeds and a secret', () => installs(plain));
    await check('an upgrade replaces one pod at a time and loses no record', () => upgradesUnderLoad(plain));
    await check('a fourth pod joins without a restart of the others', () => scales(plain));
    await check('a backup is restored pod by pod', () => restores(plain));
  } finally {
    await plain.pods.stop();
  }
  const grown = await Release.create(plane, folder, 'grown', {});
  try {
    await check('a founder that loses its volume founds no second cluster', () => founderRejoins(grown));
    await check('two lost volumes are recovered in maintenance mode', () => recovers(grown));
  } finally {
    await grown.pods.stop();
  }
  const earlier = await Release.create(plane, folder, 'earlier', {});
  try {
    await check('a release of the earlier chart is upgraded, and empty pods join it', () =>
      upgradesEarlierChart(earlier, folder),
    );
  } finally {
    await earlier.pods.stop();
  }
  const secret = { token: 'admin-token', jaas: JAAS, 'jaas.conf': `KafkaServer { ${JAAS} };` };
  const secured = await Release.create(plane, folder, 'secured', secret);
  try {
    await check('brokers and clients authenticate with credentials from a Secret', () =>
      authenticates(secured),
    );
  } finally {
    await secured.pods.stop();
  }
}

/** The Helm chart in a real API server, whose StatefulSet controller creates and replaces the pods. */
export const kubernetesSuite: Suite = {
  name: 'kubernetes',
  programs: ['micromamba'],
  timeoutMs: 1_500_000,
  broker: null,
  prepare: installKubernetes,
  run: async ({ report }) => {
    const folder = mkdtempSync(join(tmpdir(), 'pyralog-kubernetes-'));
    const plane = new ControlPlane(folder);
    try {
      await plane.start();
      await runCases(plane, folder, report);
    } finally {
      await plane.stop();
      rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
    }
  },
};

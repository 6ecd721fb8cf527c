/** What `helm template` shows without a cluster. */
import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parse, parseAllDocuments } from 'yaml';
import { condaProgram } from '../conda';
import { runOk } from '../process';
import type { Suite } from '../suite';
import { changeEachValue } from './each-value';
import { CHART, EARLIER_RELEASE, manualStep } from './release';

const helm = (): Promise<string> => condaProgram('helm', ['kubernetes-helm=4.2']);

const render = async (values: object, flags: readonly string[] = [], chart = CHART): Promise<string> =>
  runOk(await helm(), ['template', 'pyralog', chart, '-f', '-', ...flags], { input: JSON.stringify(values) });

const objectOf = (text: string, kind: string) =>
  parseAllDocuments(text)
    .map((document) => document.toJS())
    .find((object) => object?.kind === kind);

const secured = () => parse(manualStep('secure.yaml'));

async function rejectsMistakes(): Promise<void> {
  const listeners = { client: { protocol: 'SASL_SSL' }, controller: { protocol: 'SASL_SSL' } };
  const securedInside = { securityProtocol: 'PLAINTEXT', listeners };
  for (const [values, message] of [
    [{ replicas: 1, voters: 3 }, /voters=3 needs as many pods/],
    [{ config: { 'node.id': 7 } }, /node.id is set by the chart/],
    [{ securityProtocol: 'SSL' }, /needs admin.token/],
    [{ replicaCount: 5 }, /replicaCount/],
    [{ config: { num: { partitions: 3 } } }, /config\/num/],
    [{ tls: { secretName: 'tls' } }, /no listener uses tls.secretName/],
    [{ sasl: { existingSecret: 'passwords' } }, /no listener uses sasl.existingSecret/],
    [{ ...secured(), tls: {} }, /needs tls.secretName/],
    [{ ...secured(), listeners: { client: { protocol: 'PLAINTEXT' } } }, /client listener has no SASL/],
    [{ ...secured(), ...securedInside, external: { enabled: true } }, /set listeners.external.protocol/],
    [{ ...secured(), external: { enabled: true, addresses: ['a', 'b'] } }, /one for each of 3 brokers/],
    [{ external: { enabled: true }, ports: { client: 9094 } }, /ports must differ/],
    [{ storage: { size: null } }, /missing property 'size'/],
    [
      { ...secured(), sasl: { existingSecret: 's', users: [{ name: 'a', acls: [{ topic: 't' }] }] } },
      /of a needs one of operation/,
    ],
    [{ rackAwareness: { enabled: true }, config: { 'broker.rack': 'a' } }, /broker.rack is set/],
  ] as const)
    await assert.rejects(render(values), message);
}

async function asksForAuthorizer(): Promise<void> {
  const ownUsers = (authorizer?: boolean, config = {}) => ({
    securityProtocol: 'SASL_PLAINTEXT',
    sasl: { authorizer },
    config: { 'sasl.enabled.mechanisms': 'PLAIN', 'admin.token': 'a', ...config },
  });
  const warning = /WARNING: There is no authorizer/;
  // Argo CD renders a running release like this, and keeps no comments.
  const plain = await render(ownUsers());
  const founding = parseAllDocuments(plain)
    .map((document) => document.toJS())
    .find((object) => object?.metadata.name === 'pyralog-founding');
  assert.match(founding.metadata.annotations['pyralog/warnings'], /There is no authorizer/);
  assert.match(plain, warning);
  assert.doesNotMatch(plain, /authorizer.class.name=/);
  await assert.rejects(render(ownUsers(true)), /sasl.authorizer=true has no effect/);
  for (const values of [ownUsers(false), ownUsers(true, { 'authorizer.class.name': 'a' }), secured()])
    assert.doesNotMatch(await render(values), warning);
  assert.match(await render(secured()), /authorizer.class.name=org/);
  // A broker refuses super users and stored ACLs unless it has an authorizer, or is told to have none.
  const withoutAcls = { ...secured(), sasl: { ...secured().sasl, authorizer: false, users: undefined } };
  assert.match(await render(withoutAcls), /authorizer.class.name=none/);
}

async function rejectsLostSettings(): Promise<void> {
  const variable = (name: string) => ({ extraEnvVars: [{ name, value: 3 }] });
  assert.match(await render(variable('KAFKA_CFG_NUM_PARTITIONS')), /WARNING: .*KAFKA_CFG_NUM_PARTITIONS/);
  for (const [values, message] of [
    [variable('KAFKA_ADMIN_TOKEN'), /do not read the variable KAFKA_ADMIN_TOKEN/],
    [variable('KAFKA_AUTHORIZER_CLASS_NAME'), /do not read the variable/],
    [variable('KAFKA_CFG_LOG_RETENTION_HOURS'), /do not read the variable/],
    [{ config: { 'log.retention.ms': 2 ** 60 } }, /Helm rounds .*log.retention.ms/],
    [{ seeds: [{ topic: 'orders', value: 2 ** 60 }] }, /Helm rounds .* seeds/],
    [{ seeds: [{ topic: 'orders', value: { ids: [2 ** 60] } }] }, /Helm rounds .* seeds/],
    [{ networkPolicy: { from: [{ podSelector: {} }] } }, /networkPolicy.from restricts nothing/],
    [{ tls: { caKey: 'root.crt' } }, /tls.caKey has no effect/],
    [{ sasl: { authorizer: true } }, /sasl.authorizer=true has no effect/],
  ] as const)
    for (const flags of [[], ['--is-upgrade']]) await assert.rejects(render(values, flags), message);
  const config = { 'admin.token': `\${env:KAFKA_ADMIN_TOKEN}` };
  assert.doesNotMatch(await render({ ...variable('KAFKA_ADMIN_TOKEN'), config }), /WARNING/);
}

async function opensListenersOnlyOnRequest(): Promise<void> {
  const protocols = ['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL'];
  const config = { 'admin.token': 'a', 'ssl.keystore.location': 'a', 'sasl.enabled.mechanisms': 'PLAIN' };
  const accepted: string[] = [];
  for (const securityProtocol of protocols)
    for (const client of protocols)
      for (const listener of ['controller', 'external']) {
        const named = { protocol: securityProtocol };
        const all = { client: { protocol: client }, controller: named, external: named };
        const values = { securityProtocol, config, external: { enabled: true } };
        await render({ ...values, listeners: all });
        await render({ ...values, listeners: { ...all, [listener]: {} } }).then(
          () => accepted.push(`${listener} ${securityProtocol} beside ${client}`),
          (error: Error) => assert.match(error.message, new RegExp(`set listeners.${listener}.protocol`)),
        );
      }
  assert.deepEqual(accepted.sort(), [
    'controller PLAINTEXT beside PLAINTEXT',
    'controller SASL_PLAINTEXT beside PLAINTEXT',
    'controller SASL_PLAINTEXT beside SASL_PLAINTEXT',
    ...protocols.map((client) => `controller SASL_SSL beside ${client}`).sort(),
    'controller SSL beside PLAINTEXT',
    'controller SSL beside SSL',
    ...protocols.map((client) => `external SASL_SSL beside ${client}`).sort(),
    'external SSL beside PLAINTEXT',
    'external SSL beside SSL',
  ]);
}

async function appliesUsualValues(): Promise<void> {
  const text = await render({
    enabled: true,
    replicas: 1,
    commonLabels: { team: 'shop' },
    podLabels: { tier: 'data' },
    extraEnvVars: [{ name: 'TZ', value: 'UTC' }],
    serviceAccount: { create: true },
    priorityClassName: 'high',
    topologySpreadConstraints: [{ maxSkew: 1, topologyKey: 'zone' }],
    scratchVolume: { emptyDir: { sizeLimit: '1Gi' } },
    restarts: { maxWaitSeconds: 0 },
    ports: { registry: 8081, rest: 8082 },
  });
  const { selector, template, updateStrategy } = objectOf(text, 'StatefulSet').spec;
  const { metadata, spec } = template;
  assert.deepEqual(updateStrategy, { type: 'RollingUpdate', rollingUpdate: { partition: 0 } });
  assert.deepEqual(
    [metadata.labels.team, metadata.labels.tier, spec.priorityClassName],
    ['shop', 'data', 'high'],
  );
  assert.equal(spec.serviceAccountName, objectOf(text, 'ServiceAccount').metadata.name);
  assert.deepEqual(spec.topologySpreadConstraints[0].labelSelector, selector);
  assert.deepEqual(spec.containers[0].env.at(-1), { name: 'TZ', value: 'UTC' });
  assert.equal(spec.containers[0].lifecycle, undefined);
  assert.match(text, /sizeLimit: 1Gi/);
  assert.equal(text.match(/--override=(?:registry\.port=8081|rest\.port=8082)| port: 808[12]$/gm)?.length, 6);
}

async function takesUntidyValues(): Promise<void> {
  const spelled = (spell: (value: unknown) => unknown) => ({
    podAnnotations: { scrape: spell(true) },
    commonLabels: { account: spell(12_345_678) },
    nodeSelector: { gpu: spell(false) },
    extraEnvVars: [
      { name: 'A', value: spell(0) },
      { name: 'B', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } },
    ],
    seeds: [{ topic: 'orders', value: { mass: 5.97e24, id: Number.MAX_SAFE_INTEGER } }],
  });
  assert.equal(
    await render({
      ...spelled((value) => value),
      imagePullSecrets: ['registry'],
      config: { largest: 2 ** 63, list: [10_000_000, 'a'], unset: null, 'super.users': ['User:a', 'User:b'] },
    }),
    await render({
      ...spelled(String),
      imagePullSecrets: [{ name: 'registry' }],
      config: { largest: '9223372036854775807', list: '10000000,a', 'super.users': 'User:a;User:b' },
    }),
  );
}

async function addsOptionalObjects(): Promise<void> {
  const monitoring = { enabled: true, alerts: true, labels: { release: 'main' } };
  const text = await render({ ...secured(), monitoring, networkPolicy: { enabled: true } });
  const { metadata, spec } = objectOf(text, 'PrometheusRule');
  assert.deepEqual(spec, parse(readFileSync(join(CHART, 'alerts.yaml'), 'utf8')));
  assert.equal(metadata.labels.release, 'main');
  const [{ authorization }] = objectOf(text, 'ServiceMonitor').spec.endpoints;
  assert.deepEqual(authorization.credentials, { name: 'pyralog-passwords', key: 'token' });
  const { ingress, podSelector } = objectOf(text, 'NetworkPolicy').spec;
  assert.deepEqual(ingress, [{ from: [{ podSelector }] }, { ports: [{ port: 9644 }, { port: 9092 }] }]);
  assert.doesNotMatch(
    await render({}),
    /^kind: (?:PrometheusRule|ServiceMonitor|NetworkPolicy|Job|\w*Role)/m,
  );
}

async function plansMemory(): Promise<void> {
  for (const [values, expected] of [
    [{}, []],
    [{ resources: { limits: { memory: '1Gi' } } }, ['bytes=$(MEMORY_BYTES)', 'limits.memory']],
    [
      { resources: { limits: { memory: '1Gi' } }, config: { 'total.memory.bytes': 300_000_000 } },
      ['bytes=300000000'],
    ],
    [{ resources: { requests: { memory: '4Gi' } } }, []],
    [{ resources: { requests: { memory: null } } }, []],
    [{ resources: null }, []],
  ] as const)
    assert.deepEqual(
      [...((await render(values)).match(/(?<=total\.memory\.|resource: )\S+/g) ?? [])],
      expected,
    );
}

async function permitsFounding(): Promise<void> {
  for (const [values, flags, nodes] of [
    [{ replicas: 5 }, [], 5],
    [{ founding: false }, [], 0],
    [{}, ['--is-upgrade'], 0],
    [{ founding: true }, ['--is-upgrade'], 3],
  ] as const)
    assert.match(await render(values, flags), new RegExp(`nodes: "${nodes}"`));
  const idIn = async (namespace: string) => /cluster\.id=(\w+)/.exec(await render({}, ['-n', namespace]))![1];
  assert.notEqual(await idIn('one'), await idIn('other'));
}

/** `helm template` finds no objects, so a copy of the chart looks them up in its values. */
async function judgesUpgrades(): Promise<void> {
  const chart = mkdtempSync(join(tmpdir(), 'pyralog-chart-'));
  const installed = objectOf(await render({}), 'StatefulSet').spec;
  const upgrade = (ready: number, updated: number, values: object, spec = {}, changedAt = '00:00:01') => {
    const condition = {
      type: 'DisruptionAllowed',
      status: 'False',
      lastTransitionTime: `2020-01-01T${changedAt}Z`,
    };
    const found = {
      StatefulSet: {
        spec: { ...installed, ...spec },
        status: { readyReplicas: ready, updatedReplicas: updated },
      },
      PodDisruptionBudget: {
        metadata: { creationTimestamp: '2020-01-01T00:00:00Z' },
        status: { conditions: [condition] },
      },
      ConfigMap: { data: { nodes: '3' } },
    };
    return render({ ...values, found }, ['--is-upgrade', '--skip-schema-validation'], chart);
  };
  const change = { image: 'other' };
  const replacesAll = /generation: "1"/;
  try {
    cpSync(CHART, chart, { recursive: true });
    const path = join(chart, 'templates/_live.tpl');
    const lookup = /lookup "\S+" "(\w+)" \S+ (?:\(.*?\)|\S+)/g;
    writeFileSync(path, readFileSync(path, 'utf8').replace(lookup, '$$.Values.found.$1'));
    assert.doesNotMatch(await upgrade(3, 3, change), replacesAll);
    assert.doesNotMatch(await upgrade(2, 3, {}), replacesAll);
    assert.doesNotMatch(await upgrade(2, 1, change), replacesAll);
    assert.doesNotMatch(await upgrade(3, 4, change, { replicas: 4 }), replacesAll);
    await assert.rejects(upgrade(3, 3, {}, { template: {} }), /chart before 0.6.0/);
    await assert.rejects(upgrade(2, 3, change), /only 2 of 3 pods/);
    await assert.rejects(upgrade(1, 1, change), /only 1 of 3 pods/);
    await assert.rejects(upgrade(2, 1, {}, { updateStrategy: { type: 'OnDelete' } }), /only 2 of 3 pods/);
    assert.match(await upgrade(3, 3, secured()), replacesAll);
    await assert.rejects(upgrade(2, 1, secured()), /before the last one has reached all pods/);
    assert.match(await upgrade(0, 3, change), /nodes: "3".*generation: "1"/s);
    assert.match(await upgrade(0, 3, {}, {}, '00:01:00'), /nodes: "0"/);
    assert.match(await upgrade(3, 3, { ...secured(), updateStrategy: { type: 'OnDelete' } }), replacesAll);
    const securing = await upgrade(3, 3, secured());
    assert.doesNotMatch(securing, /hook: pre-upgrade|^ {2}minReadySeconds:/m);
    assert.match(securing, /pauseSeconds: "45"/);
    const optional = { networkPolicy: { enabled: true }, monitoring: { enabled: true, alerts: true } };
    const trialsOf = async (values: object) =>
      parseAllDocuments(await upgrade(3, 3, { ...optional, ...values }))
        .map((document) => document.toJS())
        .filter((object) => object?.metadata.annotations?.['helm.sh/hook'] === 'pre-upgrade')
        .map(({ kind, metadata, spec }) => [
          kind,
          metadata.name,
          spec.podSelector ?? spec.selector ?? spec.groups,
        ]);
    const nothing = { matchLabels: { 'pyralog/trial': 'true' } };
    assert.deepEqual(await trialsOf({}), []);
    assert.deepEqual(await trialsOf(change), [
      ['NetworkPolicy', 'pyralog-trial', nothing],
      ['PrometheusRule', 'pyralog-trial', []],
      ['ServiceMonitor', 'pyralog-trial', nothing],
    ]);
    // A pod that only counts as ready is no sign of a cluster.
    const { template } = objectOf(await upgrade(0, 3, change), 'StatefulSet').spec;
    assert.match(await upgrade(1, 2, {}, { template }), /nodes: "3".*generation: "2"/s);
    assert.match(await upgrade(3, 3, {}, { template }), /nodes: "0".*generation: "1"/s);
  } finally {
    rmSync(chart, { recursive: true });
  }
}

async function checksSecrets(): Promise<void> {
  const chart = mkdtempSync(join(tmpdir(), 'pyralog-chart-'));
  const keys = ['tls.crt', 'tls.key', 'ca.crt', 'broker', 'admin', 'token', 'checkout'];
  const upgradeWithout = (missing: string, values = {}, metadata = {}) => {
    const data = Object.fromEntries(keys.filter((key) => key !== missing).map((key) => [key, 'eA==']));
    const flags = ['--is-upgrade', '--skip-schema-validation'];
    return render({ ...secured(), ...values, found: { data, metadata } }, flags, chart);
  };
  try {
    cpSync(CHART, chart, { recursive: true });
    const path = join(chart, 'templates/_secrets.tpl');
    writeFileSync(path, readFileSync(path, 'utf8').replace(/lookup [^)]*/, '$$.Values.found'));
    for (const key of keys) await assert.rejects(upgradeWithout(key), new RegExp(`lacks the key ${key},`));
    await upgradeWithout('ca.crt', { tls: { secretName: 'pyralog-tls', caKey: '' } });
    await upgradeWithout('checkout', {}, { annotations: { 'meta.helm.sh/release-name': 'pyralog' } });
  } finally {
    rmSync(chart, { recursive: true });
  }
}

async function rendersUsersJob(): Promise<void> {
  const jobOf = async (values: object) => objectOf(await render({ ...secured(), ...values }), 'Job');
  const nodeAffinity = { preferredDuringSchedulingIgnoredDuringExecution: [] };
  const placed = await jobOf({
    podAnnotations: { sidecar: 'inject' },
    sasl: { ...secured().sasl, jobAnnotations: { mesh: false } },
    affinity: { nodeAffinity, podAntiAffinity: {} },
  });
  const { metadata, spec } = placed.spec.template;
  assert.deepEqual([metadata.annotations, spec.affinity], [{ mesh: 'false' }, { nodeAffinity }]);
  const names = new Set<string>();
  for (const values of [
    {},
    { replicas: 4 },
    { image: 'other' },
    { sasl: { ...secured().sasl, users: [{ name: 'checkout' }] } },
  ])
    names.add((await jobOf(values)).metadata.name);
  assert.equal(names.size, 3);
}

async function choosesHttpListener(): Promise<void> {
  const open = { ...secured(), external: { enabled: true }, ports: { registry: 8081 } };
  const settingsOf = async (values: object) => [
    ...new Set((await render(values)).match(/\w+\.security\.listener=\w+/g)),
  ];
  assert.deepEqual(await settingsOf(open), [
    'http.security.listener=CLIENT',
    'registry.security.listener=CLIENT',
  ]);
  assert.deepEqual(await settingsOf({ ...open, config: { 'http.security.listener': 'EXTERNAL' } }), [
    'http.security.listener=EXTERNAL',
  ]);
  const secretConfig = { 'listener.name.external.plain.sasl.jaas.config': { name: 'outside', key: 'jaas' } };
  assert.deepEqual(await settingsOf({ ...open, secretConfig }), ['registry.security.listener=CLIENT']);
}

/** With `--reuse-values`, the earlier file takes the place of today's values.yaml. */
async function takesEarlierValues(): Promise<void> {
  const chart = mkdtempSync(join(tmpdir(), 'pyralog-chart-'));
  const enabled = { enabled: true };
  const everything = {
    ...secured(),
    external: enabled,
    monitoring: enabled,
    rackAwareness: enabled,
    networkPolicy: enabled,
  };
  const expected = [await render({}), await render(everything)];
  try {
    cpSync(CHART, chart, { recursive: true });
    const file = await runOk('git', ['show', `${EARLIER_RELEASE}:${CHART}/values.yaml`]);
    assert.equal(await render(parse(file)), expected[0]);
    writeFileSync(join(chart, 'values.yaml'), file);
    assert.deepEqual([await render({}, [], chart), await render(everything, [], chart)], expected);
  } finally {
    rmSync(chart, { recursive: true });
  }
}

export const templates: Suite = {
  name: 'templates',
  programs: ['micromamba'],
  timeoutMs: 600_000,
  broker: null,
  ignoresProblems: 'it only renders and checks templates',
  prepare: async () => void (await helm()),
  async run({ report }) {
    await report.case(
      'helm lint accepts the chart',
      async () => void (await runOk(await helm(), ['lint', '--strict', CHART])),
    );
    await report.case('values that cannot work are rejected', rejectsMistakes);
    await report.case('users of your own get an authorizer or a warning', asksForAuthorizer);
    await report.case('protections and values that would be lost are rejected', rejectsLostSettings);
    await report.case(
      'no listener is open or weaker unless its protocol is named',
      opensListenersOnlyOnRequest,
    );
    await report.case('every value has an effect, is rejected or gets a warning', () =>
      changeEachValue(render, secured()),
    );
    await report.case('the usual values reach the pods', appliesUsualValues);
    await report.case('untidy values give the same objects as tidy ones', takesUntidyValues);
    await report.case('alerts, a monitor and a network policy are added on request', addsOptionalObjects);
    await report.case('brokers plan for the memory limit and never for the request', plansMemory);
    await report.case('an installation permits founding, and each release has its own id', permitsFounding);
    await report.case(
      'an upgrade rolls, replaces all pods or fails, as their state requires',
      judgesUpgrades,
    );
    await report.case('an upgrade fails if a Secret lacks a key', checksSecrets);
    await report.case(
      "the users' Job is placed like the brokers, and is renamed when it changes",
      rendersUsersJob,
    );
    await report.case('the HTTP ports use the users of one listener', choosesHttpListener);
    await report.case("the values of the last release give the same objects as today's", takesEarlierValues);
  },
};

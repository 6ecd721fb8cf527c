/**
 * Properties files in the forms that people start Kafka with: a sample file, images for Docker, operators for
 * Kubernetes.
 */
import type { Draw } from './draw';

export type Entries = [key: string, value: string][];

interface Listener {
  readonly name: string;
  readonly host: string;
  readonly port: number;
  readonly protocol: string;
  readonly advertised: string;
}

const dialects: readonly (readonly string[])[] = [
  ['PLAINTEXT'],
  ['PLAINTEXT'],
  ['PLAINTEXT', 'PLAINTEXT_HOST'],
  ['INTERNAL', 'EXTERNAL'],
  ['INSIDE', 'OUTSIDE'],
  ['REPLICATION-9091', 'PLAIN-9092'],
  ['REPLICATION-9091', 'PLAIN-9092', 'EXTERNAL-9094'],
  ['CLIENT', 'INTERNAL'],
  ['internal', 'external'],
  ['net.a', 'net.b'],
  ['BROKER', 'CLIENT-1', 'CLIENT-2'],
  ['LISTENER_DOCKER_INTERNAL', 'LISTENER_DOCKER_EXTERNAL'],
];
const controllerNames = [
  'CONTROLLER',
  'CONTROLLER',
  'CONTROLLER',
  'CONTROLLER',
  'CONTROLPLANE-9090',
  'KRAFT.CTL',
];
const bindings = ['', '', '', '0.0.0.0', 'localhost', '127.0.0.1', '[::1]', '[::]', 'kafka1', '10.0.0.7'];
const names = [
  'localhost',
  'localhost',
  'kafka',
  'kafka1',
  'broker-0.example.com',
  '127.0.0.1',
  '192.168.1.20',
  '[::1]',
  '[2001:db8::7]',
  'kafka-0.kafka-headless.default.svc.cluster.local',
];
const combined = 'broker,controller';
const roles = [combined, combined, combined, combined, combined, combined, 'broker', 'broker', 'controller'];

export function drawForm(draw: Draw): Entries {
  const id = draw.pick([0, 1, 1, 1, 2, 3, 101]);
  const role = draw.pick(roles);
  const controller = draw.pick(controllerNames);
  const listeners = drawListeners(draw);
  const port = 9093 + draw.below(3) * 100;
  const withController = role === 'broker' ? [] : [`${controller}://${draw.pick(bindings)}:${port}`];
  const own = role === 'controller' ? [] : listeners;
  const entries: Entries = [
    ['process.roles', role],
    ['node.id', String(id)],
    ['controller.listener.names', controller],
    ['listeners', [...own.map(addressOf), ...withController].join()],
  ];
  const isNamed = [...own.map(({ name }) => name), controller].some(
    (name) => !/^(PLAINTEXT|CONTROLLER)$/.test(name),
  );
  const isMapped = isNamed || listeners.some(({ name, protocol }) => name !== protocol) || draw.oneIn(2);
  if (isMapped) {
    const pairs = [...own, { name: controller, protocol: 'PLAINTEXT' }];
    entries.push([
      'listener.security.protocol.map',
      pairs.map(({ name, protocol }) => `${name}:${protocol}`).join(),
    ]);
  }
  if (role !== 'controller' && draw.below(3) > 0) {
    const shown = draw.oneIn(6) ? own.slice(0, 1) : own;
    const addresses = shown.map(({ name, advertised }) => `${name}://${advertised}`);
    if (role !== 'broker' && draw.oneIn(4)) addresses.push(`${controller}://${draw.pick(names)}:${port}`);
    entries.push(['advertised.listeners', addresses.join()]);
  }
  if (role !== 'controller' && (own[0]!.name !== 'PLAINTEXT' || draw.oneIn(3)))
    entries.push(['inter.broker.listener.name', own[0]!.name]);
  entries.push(drawQuorum(draw, id, role, port));
  if (draw.below(4) > 0) entries.push(['log.dirs', draw.pick(directories)]);
  const usual = draw.pick(habits).map(([key, value]): [string, string] => [key, value]);
  return [...entries, ...usual];
}

const directories = [
  '/tmp/kraft-combined-logs',
  '/var/lib/kafka/data',
  '/bitnami/kafka/data',
  'kafka-logs',
  './data',
  '/d1,/d2',
  '/var/lib/kafka/data-0/kafka-log0',
  '/data/with space',
  'C:/kafka/logs',
  'C:\\\\kafka\\\\logs',
  '/d1,/d2',
];

function drawListeners(draw: Draw): readonly Listener[] {
  const protocols = draw.oneIn(8) ? ['SSL', 'SASL_PLAINTEXT', 'SASL_SSL', 'PLAINTEXT'] : ['PLAINTEXT'];
  return draw.pick(dialects).map((name, at) => {
    const port = draw.pick([9092, 9092, 19092, 29092, 0]);
    return {
      name,
      host: draw.pick(bindings),
      port: port === 0 ? 0 : port + 2 * at,
      protocol: draw.pick(protocols),
      advertised: `${draw.pick(names)}:${draw.pick([9092, 9092, 19092, 29092, 32000])}`,
    };
  });
}

const addressOf = ({ name, host, port }: Listener): string => `${name}://${host}:${port}`;

function drawQuorum(draw: Draw, id: number, role: string, port: number): [string, string] {
  const count = draw.pick([1, 1, 3, 3, 5]);
  const first = role === 'broker' ? id + 1000 : id;
  const hosts = Array.from({ length: count }, (_, at) => ({
    id: first + at,
    at: `${count === 1 ? draw.pick(names) : `kafka-${at}.example`}:${port}`,
  }));
  return draw.oneIn(3)
    ? ['controller.quorum.bootstrap.servers', hosts.map(({ at }) => at).join()]
    : ['controller.quorum.voters', hosts.map((one) => `${one.id}@${one.at}`).join()];
}

/** What the sample files and the images set besides. */
const habits: readonly (readonly (readonly [string, string])[])[] = [
  [],
  [
    ['num.network.threads', '3'],
    ['num.io.threads', '8'],
    ['socket.send.buffer.bytes', '102400'],
    ['socket.receive.buffer.bytes', '102400'],
    ['socket.request.max.bytes', '104857600'],
    ['num.partitions', '1'],
    ['num.recovery.threads.per.data.dir', '1'],
    ['offsets.topic.replication.factor', '1'],
    ['share.coordinator.state.topic.replication.factor', '1'],
    ['transaction.state.log.replication.factor', '1'],
    ['transaction.state.log.min.isr', '1'],
    ['log.retention.hours', '168'],
    ['log.segment.bytes', '1073741824'],
    ['log.retention.check.interval.ms', '300000'],
  ],
  [
    ['group.initial.rebalance.delay.ms', '0'],
    ['offsets.topic.replication.factor', '1'],
    ['transaction.state.log.min.isr', '1'],
    ['transaction.state.log.replication.factor', '1'],
    ['auto.create.topics.enable', 'false'],
    ['delete.topic.enable', 'true'],
  ],
  [
    ['default.replication.factor', '3'],
    ['min.insync.replicas', '2'],
    ['broker.rack', 'eu-west-1a'],
    ['replica.selector.class', 'org.apache.kafka.common.replica.RackAwareReplicaSelector'],
    ['log.message.timestamp.type', 'LogAppendTime'],
    ['compression.type', 'zstd'],
    ['message.max.bytes', '5242880'],
    ['replica.fetch.max.bytes', '5242880'],
  ],
];

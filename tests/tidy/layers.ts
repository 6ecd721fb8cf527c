/**
 * Who may import whom, as data. A line here is an architectural decision: docs/architecture.md gives the reasons, and
 * a new room or a new arrow deserves a sentence there.
 */
import type { Problem, Source } from './source';

/** What every room from `security` upwards may import. */
const ground: readonly string[] = [
  'protocol',
  'protocol/batch',
  'storage',
  'raft',
  'host',
  'config',
  'telemetry',
  'version',
];

/** Each room, lowest first, with the rooms that it may import from. Inside a room, `layers` applies. */
export const allowedImports: Readonly<Record<string, readonly string[]>> = {
  // The check of invariants. Every room may import it.
  assert: [],
  // Record batches: the bytes that clients, brokers and disks share. Knows no message and no broker.
  'protocol/batch': [],
  // Bytes and values; knows no broker.
  protocol: [],
  // Entries on disk; knows no Raft rule and no clock.
  storage: ['protocol/batch'],
  // Decides; knows no disk, no network, no Kafka.
  raft: [],
  version: [],
  // Users' text: encodings, JSON, durations, spelling suggestions, regular expressions, and escaping for terminals.
  text: [],
  // Avro, Protobuf and JSON Schema: parsing, printing, compatibility and payloads. Does no I/O.
  schema: ['text'],
  // The schema registry's state and routes, over a store and a listener that it is given.
  registry: ['text', 'schema', 'version', 'http'],
  // Clocks, random numbers, network and disk as interfaces.
  host: ['protocol/batch', 'storage'],
  // Node's implementation of them. The broker and all that it builds must run without it, in the simulator.
  'host/node': ['protocol/batch', 'host', 'storage'],
  config: ['protocol', 'protocol/batch', 'storage', 'host', 'text'],
  // Logs, counters, and the metrics that clients push.
  telemetry: ['protocol', 'protocol/batch', 'host', 'config', 'text'],
  // Client quotas and usage; the caller passes the time.
  quotas: [],
  // TLS, SASL and ACLs, for brokers and clients.
  security: [...ground, 'text'],
  cluster: ground,
  partition: [...ground, 'cluster'],
  replicated: [...ground, 'partition'],
  metadata: [...ground, 'quotas', 'security', 'cluster', 'partition', 'replicated'],
  coordinator: [...ground, 'text', 'replicated', 'metadata'],
  // Share partitions, on the partition's leader; the coordinator stores their state.
  share: [...ground, 'partition', 'metadata', 'coordinator'],
  // The leader's side of the schema registry's topic: committed reads and conditional appends.
  'schema-log': [...ground, 'cluster', 'partition'],
  handlers: [
    ...ground,
    'text',
    'quotas',
    'security',
    'cluster',
    'partition',
    'replicated',
    'metadata',
    'coordinator',
    'share',
    'schema-log',
  ],
  // Clones and mirrors of another cluster, with the same offsets; the broker's part is a bundle of its own.
  mirror: [
    ...ground,
    'text',
    'schema',
    'security',
    'client',
    'partition',
    'metadata',
    'handlers',
    'kafka-dir',
  ],
  server: [...ground, 'quotas', 'security', 'cluster', 'handlers'],
  // Constructs everything over the host that it is given: the simulator builds it too.
  broker: [
    ...ground,
    'quotas',
    'security',
    'cluster',
    'partition',
    'replicated',
    'metadata',
    'coordinator',
    'share',
    'schema-log',
    'handlers',
    'mirror',
    'server',
  ],
  // A client for any Kafka broker; knows the protocol and nothing of how it is served.
  client: [
    'protocol',
    'protocol/batch',
    'version',
    'text',
    'schema',
    'host',
    'host/node',
    'security',
    'telemetry',
  ],
  // Virtual time and fault injection. Wraps the host and the handlers, which know nothing of it.
  'test-controls': [
    ...ground,
    'text',
    'security',
    'client',
    'partition',
    'metadata',
    'coordinator',
    'handlers',
    'broker',
  ],
  // The HTTP server: health, metrics and the routes of the test controls.
  http: [
    ...ground,
    'host/node',
    'quotas',
    'security',
    'client',
    'partition',
    'metadata',
    'coordinator',
    'handlers',
    'broker',
  ],
  // Checks produced batches against the registry's schemas.
  'registry/validation': [...ground, 'partition', 'schema', 'registry'],
  // The schema registry's store: follows `_schemas-0` and writes to it, through the partition's leader.
  'registry/replicated': [...ground, 'metadata', 'schema-log', 'handlers', 'registry'],
  // The HTTP API for producing and consuming, over the client: it also runs against a remote cluster.
  rest: ['protocol', 'protocol/batch', 'text', 'schema', 'security', 'client', 'http'],
  // Connects the schema registry and the HTTP API to a broker and opens their ports; a bundle of its own.
  apis: [
    ...ground,
    'security',
    'schema',
    'registry',
    'registry/replicated',
    'registry/validation',
    'partition',
    'rest',
    'cluster',
    'schema-log',
    'handlers',
    'broker',
    'http',
  ],
  // The server side of the console, over the client with the user's permissions; a bundle of its own.
  console: [
    ...ground,
    'text',
    'schema',
    'security',
    'client',
    'metadata',
    'handlers',
    'broker',
    'http',
    'registry',
    'rest',
    'apis',
  ],
  // The registry or the HTTP API without a broker, over the client.
  standalone: [...ground, 'host/node', 'security', 'client', 'schema', 'registry', 'rest', 'http', 'apis'],
  // Inspection, backup and recovery of the data directory of a stopped broker.
  'data-dir': [
    'protocol',
    'protocol/batch',
    'storage',
    'raft',
    'config',
    'host',
    'host/node',
    'metadata',
    'partition',
    'replicated',
  ],
  // Backups of a data directory in a bucket; the S3 client is a bundle of its own.
  'object-store': ['data-dir', 'kafka-dir'],
  // Import from and export to the log directories of Apache Kafka; a bundle of its own.
  'kafka-dir': [
    ...ground,
    'host/node',
    'quotas',
    'security',
    'cluster',
    'partition',
    'replicated',
    'metadata',
    'coordinator',
    'data-dir',
  ],
  // Starts brokers on Node's host and a real directory, and applies seed data through the client.
  launch: [
    'mirror',
    'text',
    'protocol',
    'protocol/batch',
    'storage',
    'config',
    'telemetry',
    'host',
    'host/node',
    'security',
    'client',
    'broker',
    'apis',
    'http',
    'console',
    'data-dir',
    'kafka-dir',
  ],
  embedded: [
    'protocol',
    'storage',
    'text',
    'host',
    'host/node',
    'config',
    'telemetry',
    'data-dir',
    'launch',
    'test-controls',
    'http',
    'broker',
  ],
  // The console's page. It runs in a browser, and takes only the API's types from the console.
  'console-page': ['text', 'console'],
  // Parses a command line and explains usage errors; runs nothing.
  'cli/parse': ['text'],
  // A broker in a process of its own.
  'cli/start': [
    'standalone',
    'protocol',
    'version',
    'text',
    'config',
    'telemetry',
    'launch',
    'test-controls',
    'http',
    'broker',
  ],
  'cli/commands': [
    'protocol',
    'protocol/batch',
    'text',
    'schema',
    'config',
    'security',
    'metadata',
    'client',
    'mirror',
    'object-store',
    'data-dir',
    'kafka-dir',
    'test-controls',
  ],
  // The command lines of Kafka's own tools, over the same client.
  'cli/kafka-tools': ['protocol', 'text', 'protocol/batch', 'config', 'client', 'cli/commands'],
  main: ['version', 'text', 'cli/parse', 'cli/start', 'cli/commands', 'cli/kafka-tools'],
};

/**
 * The folders of a room, lowest first: a folder may import from those before it and from itself. `.` stands
 * for the files that lie in the room without a folder. The door of a library is above them all.
 */
export const layers: Readonly<Record<string, readonly string[]>> = {
  'protocol/batch': ['compression', '.'],
  protocol: ['.', 'messages', 'records'],
  storage: [
    'disk',
    '.',
    'format',
    'log',
    'segments',
    'compact',
    'journal',
    'read',
    'store',
    'open',
    'inspect',
  ],
  raft: ['.'],
  'src/security': ['.', 'tls', 'sasl', 'authorizer', 'listeners'],
  'src/partition': ['.', 'producers', 'log', 'raft', 'copies', 'replica', 'upkeep', 'hosted'],
  'src/metadata': ['.', 'controller', 'log'],
  // A kind of group is a folder above what all groups have in common; `group/all` puts the kinds together.
  'src/coordinator': [
    '.',
    'share-state',
    'group/assignors',
    'group',
    'group/modern',
    'group/classic',
    'group/consumer',
    'group/share',
    'group/streams',
    'group/all',
    'transaction',
  ],
  'src/mirror': ['common', 'clone', 'live', 'admin', '.'],
  'src/kafka-dir': ['.', 'import', 'export', 'bundle'],
  'src/broker': ['moves', '.'],
  'src/rest': ['.', 'consumer', 'routing', 'v2', 'v3', 'api'],
  'src/http': ['metrics', '.', 'security'],
  'src/registry': ['state', '.', 'routing', 'apicurio', 'api', 'validation', 'replicated'],
  'src/console-page': ['core', 'ui', 'records', 'views', '.'],
  'src/share': ['partition', '.'],
  'src/handlers': ['fetch', '.', 'access'],
  'src/cli/kafka-tools': [
    'java',
    'shell',
    'topics',
    'consoles',
    'groups',
    'shares',
    'streams',
    'configs',
    'admin',
    'perf',
    '.',
  ],
};

/** The libraries, each with one door: other folders import its index and nothing behind it. */
export const libraries: readonly string[] = ['protocol/batch', 'protocol', 'storage', 'raft'];

/** The files that touch the world outside the process. */
export const worldFiles = {
  disk: [
    'storage/disk/disk-node.ts',
    'storage/disk/volume.ts',
    'protocol/batch/codecs-node.ts',
    'protocol/batch/embedded-files.ts',
  ],
  network: ['src/host/node/', 'src/client/connection.ts'],
  lock: ['src/host/node/directory-lock.ts'],
  main: [
    'src/main.ts',
    'src/cli/commands/',
    'src/cli/kafka-tools/',
    'src/cli/start/',
    'src/embedded.ts',
    'src/embedded/',
    'src/launch/',
    'src/standalone/',
    'src/data-dir/backup.ts',
    'src/data-dir/location.ts',
    'src/data-dir/recover.ts',
    'src/kafka-dir/',
    'src/mirror/clone/',
    'src/object-store/',
    'src/client/',
  ],
  http: ['src/http/', 'src/apis/', 'src/console/'],
} as const;

/** Runs in a browser tab, which has its own clock, timers and state. */
export const page = 'src/console-page/';

const everywhere = ['protocol/', 'storage/', 'raft/', 'src/'];

/** Modules from outside the project to the places (files, or folders ending in `/`) that may import them. */
export const modules: Readonly<Record<string, readonly string[]>> = {
  'node:assert/strict': everywhere,
  'node:buffer': everywhere,
  // zstd-library.ts reads the code of a library, linux-metrics.ts what the kernel says of the process: no data.
  'node:fs': [
    ...worldFiles.disk,
    ...worldFiles.lock,
    ...worldFiles.main,
    'src/telemetry/output.ts',
    'protocol/batch/compression/zstd-library.ts',
    'src/host/node/',
    'src/test-controls/storage.ts',
    'src/http/metrics/linux-metrics.ts',
  ],
  'node:fs/promises': [...worldFiles.main, 'src/test-controls/storage.ts'],
  // Variables of wurstmeister and bitnami hold commands that print a value. Older Node does not know every volume.
  'node:child_process': [
    'src/cli/start/container-env.ts',
    'storage/disk/volume.ts',
    'src/cli/kafka-tools/server-start.ts',
    'src/cli/start/processes.ts',
  ],
  'node:readline': ['src/cli/start/processes.ts'],
  'node:path': [
    ...worldFiles.disk,
    ...worldFiles.lock,
    ...worldFiles.main,
    'src/test-controls/storage.ts',
    'src/apis/',
  ],
  'node:os': ['src/http/host-check.ts', ...worldFiles.disk, ...worldFiles.lock, ...worldFiles.main],
  'node:module': ['src/main.ts', 'src/cli/start/code-cache.ts'],
  // Flags are of the process: only a broker that has one of its own sets them. The host only reads the heap limit.
  'node:v8': ['src/cli/start/start.ts', 'src/host/node/heap.ts'],
  'node:dns': ['src/host/node/host.ts', ...worldFiles.http],
  'node:net': ['src/http/security/tls.ts', ...worldFiles.network, ...worldFiles.lock],
  'node:tls': [...worldFiles.network],
  // Protections use what it computes; random numbers come from the host, except those of tools.
  'node:crypto': [
    'src/object-store/backups.ts',
    'src/host/node/tls-alert.ts',
    'src/host/node/trust.ts',
    'src/host/node/host.ts',
    'src/security/',
    'src/cli/kafka-tools/',
    'src/cli/start/code-cache.ts',
    'src/http/auth.ts',
    'src/http/security/',
    'src/standalone/common/password-file.ts',
    'src/registry/state/guid.ts',
    ...worldFiles.lock,
  ],
  // The code cache; a library is loaded a second time.
  'node:vm': [
    'src/cli/start/code-cache.ts',
    'src/host/node/globals.ts',
    'protocol/batch/compression/zstd-library.ts',
  ],
  'node:worker_threads': ['protocol/batch/codecs-node.ts', 'protocol/batch/codecs-thread.ts', 'src/apis/'],
  'node:zlib': ['protocol/batch/', 'src/host/node/host.ts'],
  'node:sea': ['protocol/batch/embedded-files.ts'],
  'node:http': [
    'src/standalone/',
    'src/cli/kafka-tools/cub.ts',
    'src/client/registry-client.ts',
    ...worldFiles.http,
    'src/host/node/',
    'src/cli/commands/test.ts',
  ],
  'node:stream/consumers': ['src/standalone/'],
  'node:https': [
    'src/standalone/',
    'src/cli/kafka-tools/cub.ts',
    'src/client/registry-client.ts',
    'src/host/node/',
  ],
  'node:stream': [...worldFiles.http, 'src/client/connection.ts', 'src/client/in-process-socket.ts'],
  'node:perf_hooks': [
    'src/client/perf/',
    ...worldFiles.http,
    'src/cli/start/heap-growth.ts',
    'src/host/node/globals.ts',
  ],
  'node:timers': ['src/host/node/globals.ts'],
  'crc-32': ['protocol/batch/'],
  'crc-32/crc32c': ['protocol/batch/'],
  '@node-rs/crc32': ['protocol/batch/'],
  snappy: ['protocol/batch/'],
  'lz4-napi': ['protocol/batch/'],
  '@bokuweb/zstd-wasm': ['protocol/batch/'],
  // Key stores of Java, and names in certificates.
  'jks-js': ['src/security/tls/'],
  '@aws-sdk/client-s3': ['src/object-store/s3.ts'],
  jose: ['src/security/sasl/jwt.ts'],
  asn1js: ['src/security/tls/asn1.ts'],
  '@peculiar/asn1-schema': ['src/security/tls/authority.ts'],
  '@peculiar/asn1-x509': ['src/security/tls/authority.ts'],
  pino: ['src/telemetry/logger.ts'],
  'pino-pretty': ['src/telemetry/logger.ts'],
  re2js: ['src/text/regex/re2.ts'],
  '@bufbuild/protobuf': ['src/schema/protobuf/'],
  '@bufbuild/protobuf/codegenv2': ['src/schema/protobuf/'],
  '@bufbuild/protobuf/reflect': ['src/schema/protobuf/'],
  '@bufbuild/protobuf/wire': ['src/schema/protobuf/'],
  '@bufbuild/protobuf/wkt': ['src/schema/protobuf/'],
  preact: [page],
  'preact/hooks': [page],
  '@preact/signals': [page],
  'bundle:console-page.js': ['src/console/'],
  // Lists that people write.
  yaml: ['src/test-controls/'],
  yargs: ['src/main.ts', 'src/cli/commands/', 'src/cli/parse/'],
};

/** The room of a file, or null when the file is none of the product's. */
export function roomOf(path: string): string | null {
  const [first, second, third] = path.split('/');
  if (first === 'src' && second !== undefined) {
    const nested = `${second}/${third}`;
    return nested in allowedImports ? nested : second.replace(/\.ts$/, '');
  }
  return libraries.find((entryPoint) => path.startsWith(`${entryPoint}/`)) ?? null;
}

export const isWithin = (path: string, locations: readonly string[]): boolean =>
  locations.some((place) => (place.endsWith('/') ? path.startsWith(place) : path === place));

export function checkLayers(source: Source): readonly Problem[] {
  const problems: Problem[] = [];
  const module = roomOf(source.path);
  if (module === null) return problems;
  const report = (line: number, words: string) => problems.push({ path: source.path, line, words });

  const allowed = allowedImports[module];
  if (allowed === undefined) {
    report(1, `the room ${module} has no line in tests/tidy/layers.ts`);
    return problems;
  }
  for (const { specifier, target, line } of source.imports) {
    if (target === null) {
      const locations = modules[specifier];
      if (locations === undefined) report(line, `the module ${specifier} is not in the table of modules`);
      else if (!isWithin(source.path, locations))
        report(line, `${specifier} may only be imported in ${locations.join(', ')}`);
      continue;
    }
    if (target === 'package.json' && module === 'version') continue;
    const other = libraries.includes(target) ? target : roomOf(`${target}.ts`);
    if (other === null) report(line, `${specifier} leads out of the product`);
    else if (other === module) {
      if (libraries.includes(module) && target === module)
        report(line, `inside ${module}, import the file and not the door`);
    } else if (other !== 'assert' && !allowed.includes(other))
      report(line, `${module} may not import from ${other}`);
    else if (libraries.includes(other) && target !== other && target !== `${other}/index`) {
      report(
        line,
        `${other} is entered by its door: import '${specifier.slice(0, specifier.indexOf(other) + other.length)}'`,
      );
    }
  }
  return problems;
}

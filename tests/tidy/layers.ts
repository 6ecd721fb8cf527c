/**
 * Who may import whom, as data. A line here is an architectural decision: docs/internals/architecture.md gives the reasons, and
 * a new module or a new arrow deserves a sentence there.
 */
import type { Problem, Source } from './source';

/** What every module from `security` upwards may import. */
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

/** Each module, lowest first, with the modules that it may import from. Inside a module, `layers` applies. */
export const allowedImports: Readonly<Record<string, readonly string[]>> = {
  // Assertions, compact lists, freeing of buffers and term ids. Every module may import it.
  base: [],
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
  'services/registry': ['text', 'schema', 'version', 'http'],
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
  partition: [...ground, 'text', 'cluster'],
  replicated: [...ground, 'partition'],
  metadata: [...ground, 'text', 'quotas', 'security', 'cluster', 'partition', 'replicated'],
  coordinator: [...ground, 'text', 'replicated', 'metadata'],
  // Share partitions, on the partition's leader; the coordinator stores their state.
  share: [...ground, 'partition', 'metadata', 'coordinator'],
  // The leader's side of the schema registry's topic: committed reads and conditional appends.
  'replicated/schema-log': [...ground, 'cluster', 'partition'],
  // Converts record formats 0 and 1 for old clients; a bundle of its own.
  'old-formats': [...ground, 'partition'],
  handlers: [
    ...ground,
    'old-formats',
    'text',
    'quotas',
    'security',
    'cluster',
    'partition',
    'replicated',
    'metadata',
    'coordinator',
    'share',
    'replicated/schema-log',
  ],
  // Reads batches, groups and settings of another cluster.
  'migration/common': [...ground, 'client'],
  // Copies topics of another cluster into a folder, and loads them with the same offsets.
  'migration/clone': [
    'partition',
    'metadata',
    ...ground,
    'text',
    'schema',
    'client',
    'data-dir',
    'migration/common',
    'migration/kafka-dir',
  ],
  // Backs up a running cluster as its client, and writes the data directories of a new one from that.
  'migration/backup': [
    ...ground,
    'text',
    'client',
    'replicated',
    'metadata',
    'coordinator',
    'data-dir',
    'migration/common',
    'migration/kafka-dir',
  ],
  // Follows another cluster, with the same offsets; the broker's part is a bundle of its own.
  'migration/mirror': [
    ...ground,
    'text',
    'security',
    'client',
    'partition',
    'metadata',
    'broker',
    'migration/common',
    'migration/clone',
  ],
  // What only the defects of some clients need. Each folder wraps the handlers.
  workarounds: [...ground, 'security', 'cluster', 'partition', 'metadata', 'coordinator', 'handlers'],
  server: [...ground, 'quotas', 'security', 'cluster', 'handlers'],
  // Constructs everything over the host that it is given: the simulator builds it too.
  broker: [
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
    'replicated/schema-log',
    'handlers',
    'workarounds',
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
  // Virtual time and fault injection. Wraps the host and the handlers, and uses a few hooks in the core.
  'test-controls': [
    ...ground,
    'host/node',
    'data-dir',
    'text',
    'security',
    'client',
    'partition',
    'metadata',
    'coordinator',
    'handlers',
    'broker',
  ],
  // The transport of all HTTP ports: exchange, routing, CORS and authentication.
  http: [...ground, 'host/node', 'security', 'text'],
  // The admin port: health, metrics and the routes of the test controls.
  'services/admin': [
    'http',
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
  'services/registry/validation': [...ground, 'partition', 'schema', 'services/registry'],
  // The schema registry's store: follows `_schemas-0` and writes to it, through the partition's leader.
  'services/registry/replicated': [
    ...ground,
    'metadata',
    'replicated/schema-log',
    'handlers',
    'services/registry',
  ],
  // The HTTP API for producing and consuming, over the client: it also runs against a remote cluster.
  'services/rest': ['protocol', 'protocol/batch', 'text', 'schema', 'security', 'client', 'http'],
  // Connects the schema registry and the HTTP API to a broker and opens their ports; a bundle of its own.
  'services/in-broker': [
    'services/admin',
    ...ground,
    'security',
    'schema',
    'services/registry',
    'services/registry/replicated',
    'services/registry/validation',
    'partition',
    'services/rest',
    'cluster',
    'replicated/schema-log',
    'handlers',
    'broker',
    'http',
  ],
  // The server side of the console, over the client with the user's permissions; a bundle of its own.
  'services/console/server': [
    'services/admin',
    ...ground,
    'text',
    'schema',
    'security',
    'client',
    'metadata',
    'handlers',
    'broker',
    'http',
    'services/registry',
    'services/rest',
    'services/in-broker',
    'migration/mirror',
    'migration/common',
  ],
  // The registry or the HTTP API without a broker, over the client.
  'services/standalone': [
    ...ground,
    'host/node',
    'security',
    'client',
    'schema',
    'services/registry',
    'services/rest',
    'http',
    'services/in-broker',
  ],
  // Inspection, backup and recovery of the data directory of a stopped broker.
  'data-dir': [
    'text',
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
  'data-dir/s3': ['host/node', 'data-dir'],
  // Import from and export to the log directories of Apache Kafka; a bundle of its own.
  'migration/kafka-dir': [
    ...ground,
    'text',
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
  // Starts brokers on Node's host, in memory or a real directory, and applies seed data through the client.
  launch: [
    'test-controls',
    'migration/mirror',
    'migration/clone',
    'migration/common',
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
    'services/in-broker',
    'services/admin',
    'services/console/server',
    'data-dir',
    'migration/kafka-dir',
  ],
  embedded: [
    'protocol',
    'protocol/batch',
    'storage',
    'text',
    'host',
    'host/node',
    'config',
    'telemetry',
    'data-dir',
    'launch',
    'test-controls',
    'services/admin',
    'broker',
  ],
  // The console's page. It runs in a browser, and takes only the API's types and its list of changes from the console.
  'services/console/page': ['text', 'services/console/server'],
  // Parses a command line and explains usage errors; runs nothing.
  'cli/parse': ['text', 'version'],
  // The sample data and clients of `--demo`; a bundle of its own.
  demo: ['protocol/batch', 'schema', 'telemetry', 'client'],
  // A broker in a process of its own.
  'cli/start': [
    'storage',
    'data-dir',
    'cli/parse',
    'demo',
    'protocol/batch',
    'host',
    'host/node',
    'services/standalone',
    'protocol',
    'version',
    'text',
    'config',
    'telemetry',
    'launch',
    'test-controls',
    'services/admin',
    'broker',
  ],
  'cli/commands': [
    'host/node',
    'cli/parse',
    'protocol',
    'protocol/batch',
    'text',
    'schema',
    'config',
    'security',
    'metadata',
    'client',
    'migration/mirror',
    'migration/clone',
    'migration/common',
    'migration/backup',
    'data-dir/s3',
    'data-dir',
    'migration/kafka-dir',
    'test-controls',
  ],
  // The command lines of Kafka's own tools, over the same client.
  // `kafka-storage` must format the directory that a start will use.
  'cli/kafka-tools': [
    'protocol',
    'text',
    'protocol/batch',
    'config',
    'metadata',
    'client',
    'data-dir',
    'cli/commands',
  ],
  index: ['embedded', 'cli/start'],
  main: ['version', 'text', 'cli/parse', 'cli/start', 'cli/commands', 'cli/kafka-tools'],
};

/**
 * The folders of a module, lowest first: a folder may import from those before it and from itself. `.` stands
 * for the files that lie in the module without a folder. The entry point of a library is above them all.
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
  'src/partition': ['.', 'producers', 'log', 'raft', 'copies', 'replica', 'upkeep', 'verify', 'hosted'],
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
  'src/migration/mirror': ['live', 'admin', '.'],
  'src/migration/kafka-dir': ['.', 'import', 'export', 'bundle'],
  'src/broker': ['disk', 'links', 'moves', 'problems', 'deletions', '.'],
  'src/services/rest': ['.', 'consumer', 'routing', 'v2', 'v3', 'api'],
  'src/http': ['.', 'security'],
  'src/services/admin': ['metrics', '.'],
  'src/client': ['.', 'admin', 'produce', 'consume', 'cdc', 'status', 'checks', 'registry', 'perf'],
  'src/services/registry': ['state', '.', 'routing', 'apicurio', 'api', 'validation', 'replicated'],
  'src/services/console/page': ['core', 'ui', 'records', 'views', '.'],
  'src/share': ['partition', '.'],
  'src/handlers': ['fetch', 'common', 'produce', 'reports', '.', 'access'],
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

/** The libraries, each with one entry point: other folders import its index and nothing behind it. */
export const libraries: readonly string[] = ['protocol/batch', 'protocol', 'storage', 'raft'];

/** The files that touch the world outside the process. */
export const worldFiles = {
  disk: [
    'storage/disk/disk-node.ts',
    'storage/disk/volume.ts',
    'storage/disk/open-files.ts',
    'protocol/batch/codec-worker.ts',
    'protocol/batch/codecs-node.ts',
    'src/base/runtime/embedded-files.ts',
  ],
  network: ['src/host/node/', 'src/client/connection.ts'],
  lock: ['src/host/node/directory-lock.ts', 'src/host/node/socket-lock.ts', 'src/host/node/held-files.ts'],
  main: [
    'src/main.ts',
    'src/index.ts',
    'src/cli/commands/',
    'src/cli/kafka-tools/',
    'src/cli/start/',
    'src/embedded.ts',
    'src/embedded/',
    'src/launch/',
    'src/demo/',
    'src/services/standalone/',
    'src/data-dir/',
    'src/migration/kafka-dir/',
    'src/migration/clone/',
    'src/migration/backup/',
    'src/client/',
  ],
  http: ['src/http/', 'src/services/admin/', 'src/services/in-broker/', 'src/services/console/server/'],
} as const;

/** Runs in a browser tab, which has its own clock, timers and state. */
export const page = 'src/services/console/page/';

const everywhere = ['protocol/', 'storage/', 'raft/', 'src/'];

/** Modules from outside the project to the places (files, or folders ending in `/`) that may import them. */
export const modules: Readonly<Record<string, readonly string[]>> = {
  'node:assert/strict': everywhere,
  'node:buffer': everywhere,
  // zstd-library.ts reads the code of a library, not data.
  'node:fs': [...worldFiles.disk, 'src/telemetry/output.ts', 'protocol/batch/compression/zstd-library.ts'],
  // Node does not know every volume, nor the limit of open files.
  'node:child_process': ['storage/disk/volume.ts', 'storage/disk/open-files.ts'],
  'node:path': worldFiles.disk,
  'node:os': [...worldFiles.disk, 'protocol/batch/codecs-thread.ts'],
  // Only for what it computes: random numbers come from the host.
  'node:crypto': ['src/security/'],
  // A library is loaded a second time.
  'node:v8': ['src/base/runtime/v8-internals.ts'],
  'node:vm': ['src/base/runtime/v8-internals.ts', 'protocol/batch/compression/zstd-library.ts'],
  'node:worker_threads': [
    'src/base/runtime/garbage.ts',
    'protocol/batch/codec-worker.ts',
    'protocol/batch/codecs-thread.ts',
  ],
  'node:zlib': ['protocol/batch/'],
  'node:sea': ['src/base/runtime/embedded-files.ts'],
  'node:net': worldFiles.network,
  'node:util': ['src/text/encoding.ts'],
  'diff/lib/diff/array.js': ['src/text/line-diff.ts'],
  'crc-32': ['protocol/batch/', 'src/old-formats/'],
  'crc-32/crc32c': ['protocol/batch/'],
  '@node-rs/crc32': ['protocol/batch/'],
  snappy: ['protocol/batch/'],
  'lz4-napi': ['protocol/batch/'],
  '@bokuweb/zstd-wasm': ['protocol/batch/'],
  'fs-native-extensions': ['src/host/node/file-lock-addon.ts'],
  '@aws-sdk/client-s3': ['src/data-dir/s3/s3.ts'],
  jose: ['src/security/sasl/jwt.ts'],
  asn1js: ['src/security/tls/asn1.ts'],
  '@peculiar/asn1-schema': ['src/host/node/certificate-checks.ts', 'src/security/tls/authority.ts'],
  '@peculiar/asn1-x509': ['src/host/node/certificate-checks.ts', 'src/security/tls/authority.ts'],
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
  'bundle:console-page.js': ['src/services/console/server/'],
  // Lists that people write.
  yaml: ['src/test-controls/'],
  yargs: ['src/main.ts', 'src/cli/start/top-level.ts', 'src/cli/commands/', 'src/cli/parse/'],
};

/** The module of a file, or null when the file is none of the product's. */
export function moduleOf(path: string): string | null {
  const [first, ...names] = path.replace(/\.tsx?$/, '').split('/');
  // The kits for other languages have only build scripts in TypeScript.
  if (first === 'src' && names[0] !== 'testkits') {
    const folders = names.slice(0, -1).map((_, at) => names.slice(0, at + 1).join('/'));
    return folders.findLast((folder) => folder in allowedImports) ?? names[0] ?? null;
  }
  return libraries.find((entryPoint) => path.startsWith(`${entryPoint}/`)) ?? null;
}

/** The modules that `module` may import, directly or through others, and itself. */
export function reachOf(module: string): ReadonlySet<string> {
  const reached = new Set([module]);
  for (const one of reached) for (const other of allowedImports[one] ?? []) reached.add(other);
  return reached;
}

export const isWithin = (path: string, locations: readonly string[]): boolean =>
  locations.some((place) => (place.endsWith('/') ? path.startsWith(place) : path === place));

/** The broker and all that it builds. It runs in the simulator, so only here are Node's modules restricted. */
const core = reachOf('broker');

export function checkLayers(source: Source): readonly Problem[] {
  const problems: Problem[] = [];
  const module = moduleOf(source.path);
  if (module === null) return problems;
  const report = (line: number, words: string) => problems.push({ path: source.path, line, words });

  const allowed = allowedImports[module];
  if (allowed === undefined) {
    report(1, `the module ${module} has no line in tests/tidy/layers.ts`);
    return problems;
  }
  for (const { specifier, target, line } of source.imports) {
    if (target === null) {
      if (specifier.startsWith('node:') && !core.has(module) && !source.path.startsWith(page)) continue;
      const locations = modules[specifier];
      if (locations === undefined) report(line, `the module ${specifier} is not in the table of modules`);
      else if (!isWithin(source.path, locations))
        report(line, `${specifier} may only be imported in ${locations.join(', ')}`);
      continue;
    }
    if (target === 'package.json' && module === 'version') continue;
    const other = libraries.includes(target)
      ? target
      : moduleOf(target.replace(/^src\//, '') in allowedImports ? `${target}/index.ts` : `${target}.ts`);
    if (other === null) report(line, `${specifier} leads out of the product`);
    else if (other === module) {
      if (libraries.includes(module) && target === module)
        report(line, `inside ${module}, import the file and not the entry point`);
    } else if (!['base', ...allowed].includes(other)) report(line, `${module} may not import from ${other}`);
    else if (libraries.includes(other) && target !== other && target !== `${other}/index`) {
      report(
        line,
        `${other} is entered by its entry point: import '${specifier.slice(0, specifier.indexOf(other) + other.length)}'`,
      );
    }
  }
  return problems;
}

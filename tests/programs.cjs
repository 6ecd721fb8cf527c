// The programs behind `npm run bench`, `sim`, `chaos` and the other scripts of `COMMANDS`. The first argument names one,
// as in `npm run sim -- storage --seeds 100`; without a name the first of the list runs. `--help` prints the names,
// or the options of the named program.
const { spawnSync } = require('node:child_process');
const { readFileSync } = require('node:fs');

const SEEDS = '--seeds N --first N --seed N --seconds N --workers N --failures N --trace';

/**
 * `build`: needs the bundles in dist/, or the listed steps of the build.
 * `args`: defaults that the user's arguments override. `flags` go to Node.
 * `options`: all that the program takes, where it does not check them itself. `N` stands for a whole number.
 */
const COMMANDS = {
  bench: {
    broker: { file: 'tests/bench/bench.ts', about: 'throughput, latency, CPU time and memory of one broker' },
    cluster: {
      file: 'tests/bench/cluster/cluster.ts',
      about: 'failover, idle cost, catching up, growth, drains',
    },
    failover: {
      file: 'tests/bench/cluster/loaded.ts',
      build: true,
      options:
        '--partitions COUNT,COUNT --signals SIGNAL,SIGNAL --rate N --rounds N --before N --after N --against COMMIT',
      about: 'failover and graceful shutdown with hundreds or thousands of busy partitions',
    },
    log: { file: 'tests/bench/log/figures.ts', about: 'the storage engine inside a broker' },
    append: { file: 'tests/bench/log/storage-append.ts', about: 'the storage engine alone, on a directory' },
    profile: { file: 'tests/bench/profile.ts', build: true, about: 'where the CPU time goes; needs perf' },
    embed: {
      file: 'tests/bench/embedded-start.ts',
      build: true,
      flags: ['--expose-gc'],
      about: 'an embedded broker',
    },
    testkit: {
      file: 'tests/bench/testkit.ts',
      options: '--rounds N --no-build',
      about: "start and reset of the Java test kit, against Spring's embedded Kafka",
    },
    security: { file: 'tests/bench/security/run.ts', build: true, about: 'the cost of TLS, SASL and ACLs' },
    age: {
      file: 'tests/bench/age/run.ts',
      options: '--only WORD,WORD --size N',
      about: 'growth of each API, periodic task and start with the stored state',
    },
    scaling: {
      file: 'tests/bench/scaling/run.ts',
      build: true,
      options: '--only WORD,WORD --size N',
      about: 'growth of each API with its arrays; memory limits',
    },
    cost: {
      file: 'tests/bench/cost/run.ts',
      build: true,
      options: '--only CASE,CASE --functions N --update',
      about: 'function calls, allocations and system calls for each request, against budgets',
    },
    registry: {
      file: 'tests/bench/registry.ts',
      build: ['code', 'cache'],
      options: '--rounds N --only PART,PART',
      about: 'start time, look-ups, load time and stalls of the schema registry',
    },
    console: {
      file: 'tests/bench/console.ts',
      build: true,
      options: '--only WORD,WORD --records N --items N --rounds N',
      about: "the console's first page, search and lists; their effect on producers",
    },
    import: {
      file: 'tests/bench/import.ts',
      build: true,
      options: '--mb N --partitions N --records N --rounds N',
      about: "the import of Kafka's directory against cp, and after a kill",
    },
    mirror: {
      file: 'tests/bench/mirror.ts',
      build: true,
      options: '--records N --partitions N',
      about: 'throughput of a mirror against MirrorMaker 2, and its lag',
    },
    capacity: {
      file: 'tests/bench/capacity.ts',
      build: true,
      options: '--memory N --kafka-heap N --only PART,PART --brokers NAME,NAME',
      about: 'producers, transactional ids and groups that fit into a container, against Kafka',
    },
    floor: { file: 'tests/bench/floor/server.ts', about: 'starts the minimal broker that --floor measures' },
    image: { file: 'compat-tests/containers/figures.ts', about: 'size, start time and memory of the image' },
    tools: {
      file: 'compat-tests/kafka-tools/start-times.ts',
      about: "start time of the Kafka tools, against Kafka's",
    },
    codec: { file: 'tests/protocol/codec.bench.ts', about: 'encoding and decoding of messages' },
    avro: { file: 'tests/bench/avro.ts', about: 'validating and transcoding Avro; CPU time per budget step' },
    'json-schema': {
      file: 'tests/bench/json-schema.ts',
      options: '--against COMMIT --only WORD',
      about: 'validating records against JSON Schemas',
    },
    validation: { file: 'tests/bench/validation.ts', build: true, about: 'the cost of schema validation' },
    validate: { file: 'tests/bench/validate.ts', about: 'validation of record batches' },
  },
  sim: {
    brokers: {
      file: 'tests/sim/brokers-sim.ts',
      options: SEEDS,
      about: 'whole brokers with clients and faults',
    },
    moves: {
      file: 'tests/sim/brokers-sim.ts',
      args: ['--first', '1000000000'],
      options: SEEDS,
      about: 'the same while replicas move',
    },
    shares: { file: 'tests/sim/shares-sim.ts', options: SEEDS, about: 'the same with share groups' },
    pressure: { file: 'tests/sim/pressure-sim.ts', options: SEEDS, about: 'the same while memory is short' },
    liveness: {
      file: 'tests/sim/liveness-sim.ts',
      options: SEEDS,
      about: 'progress while a minority has lasting faults',
    },
    scale: {
      file: 'tests/sim/scale-sim.ts',
      options: '--brokers COUNT,COUNT --replicas N --seed N --functions N',
      about: 'growth of messages, bytes and work with the number of brokers',
    },
    operator: {
      file: 'tests/sim/operator-sim.ts',
      options: SEEDS,
      about: 'clusters whose disks are wiped, rolled back, cloned and recovered',
    },
    copies: {
      file: 'tests/sim/copies-sim.ts',
      options: SEEDS,
      about: 'backups, restores, exports, imports and mirrors in random order, against a model',
    },
    controls: {
      file: 'tests/sim/controls-sim.ts',
      options: SEEDS,
      about: 'random sequences of test controls, with clients that outlive them',
    },
    registry: {
      file: 'tests/sim/registry-sim.ts',
      options: SEEDS,
      about: "the schema registry's store, with faults and compaction",
    },
    mirror: {
      file: 'tests/sim/mirror-sim.ts',
      options: SEEDS,
      about: 'one cluster that mirrors another, with faults on both',
    },
    storage: {
      file: 'tests/sim/storage/storage-sim.ts',
      options: `${SEEDS} --windows --damage`,
      about: 'the log store on a disk that loses unsynced data',
    },
    raft: {
      file: 'tests/raft/raft-sim.ts',
      options: '--seeds N --seed N --events N',
      about: 'the Raft core',
    },
    partition: {
      file: 'tests/sim/partition/partition-sim.ts',
      options: '--seeds N --seed N --steps N',
      about: 'replicated partitions',
    },
    links: {
      file: 'tests/src/cluster/links-sim.ts',
      options: '--seeds N --seed N',
      about: 'the connections between brokers',
    },
    transactions: {
      file: 'tests/src/coordinator/transaction/chaos-sim.ts',
      options: '--seeds N --seed N --lines N',
      about: 'the transaction coordinator',
    },
  },
  chaos: {
    cluster: {
      file: 'tests/chaos/chaos.ts',
      build: true,
      about: 'kills, pauses, disconnects and wipes brokers',
    },
    lasting: {
      file: 'tests/chaos/lasting.ts',
      build: true,
      options: '--seconds N --seed N --only FAULT,FAULT',
      about: 'lasting faults of links and disks, in network namespaces',
    },
    storage: {
      file: 'tests/chaos/storage.ts',
      build: true,
      about: 'a disk that loses data, fails and fills up',
    },
    transactions: {
      file: 'tests/chaos/transactions.ts',
      build: true,
      about: 'kills brokers during transactions',
    },
    groups: {
      file: 'tests/chaos/groups.ts',
      build: true,
      about: 'kills brokers under a group of real clients',
    },
    recovery: {
      file: 'tests/chaos/recovery.ts',
      build: true,
      about: 'restored disks, cluster recover, and stops with two replicas',
    },
    overload: {
      file: 'tests/chaos/overload.ts',
      build: true,
      about: 'leaders stay under CPU overload, and fail over quickly without it',
    },
    rolling: {
      file: 'tests/chaos/rolling.ts',
      build: true,
      options: '--probe PATH --replicas N',
      about: 'a rolling restart under load, gated by the probe alone',
    },
    upgrade: { file: 'tests/chaos/upgrade.ts', build: true, about: 'rolling upgrades from earlier releases' },
    fsync: {
      file: 'tests/sync-proof/run.ts',
      build: true,
      about: 'shows with strace that fsync precedes the ack',
    },
  },
  fuzz: {
    frames: {
      file: 'tests/fuzz/fuzz.ts',
      options:
        '--count N --first N --seed N --kinds KIND,KIND --problems N --hang-ms N --plant FAULT --oracle --verdicts FILE --write FILE',
      about: 'malformed frames',
    },
    import: {
      file: 'tests/fuzz/import.ts',
      options: '--count N --first N',
      about: 'damaged log directories of Kafka',
    },
    unauthenticated: {
      file: 'tests/fuzz/unauthenticated-run.ts',
      options: '--frames N --seed N --oracle',
      about: 'frames from clients that never authenticate',
    },
    search: {
      file: 'tests/fuzz/search.ts',
      options: '--count N --seed N',
      about: "the console's search queries",
    },
    contents: {
      file: 'tests/fuzz/contents/run.ts',
      options: '--only PARSER,PARSER --count N --first N --seed N',
      about: 'the parsers of tokens, SASL messages and other contents of requests',
    },
  },
  soak: {
    mixed: { file: 'tests/soak/soak.ts', about: 'an hour of mixed load; then counts every record' },
    overload: { file: 'tests/soak/overload.ts', about: 'more clients than a broker can serve' },
    year: {
      file: 'tests/soak/year/run.ts',
      build: true,
      options:
        '--short --profile --memory MIB,MIB --image NAME --days N --jobs-per-day N --subtasks N --checkpoint-seconds N --busy-hours N --busy-checkpoint-seconds N --rows N --updates N --step-minutes N --idle-seconds N',
      about: 'a year of CI jobs and a CDC pipeline in a small container, in virtual time',
    },
  },
  differential: {
    scenarios: {
      file: 'tests/differential/run.ts',
      takesNames: true,
      about: 'the responses of Kafka and Pyralog to the same requests',
    },
  },
  mutants: {
    listed: {
      file: 'tests/mutants/run.ts',
      options: '--only WORD --count N --seconds N --rotate N --seeds N --record',
      about: 'handwritten bugs that the simulators and tests must find',
    },
    generated: {
      file: 'tests/mutants/generated/run.ts',
      takesNames: true,
      about: 'a sample of generated one-line bugs; name paths to mutate only those',
    },
  },
  compat: {
    clients: {
      file: 'compat-tests/run.ts',
      takesNames: true,
      about: 'real clients; name suites to run only those',
    },
    'old-clients': {
      file: 'compat-tests/old-clients/run.ts',
      takesNames: true,
      about: 'clients that Kafka 4 has dropped; name suites to run only those',
    },
    containers: {
      file: 'compat-tests/containers/run.ts',
      about: 'the image, testcontainers and compose files',
    },
    console: {
      file: 'compat-tests/console/run.ts',
      build: true,
      options: '--only WORD,WORD --quick',
      about: 'the console in headless Chromium',
    },
    screenshots: {
      file: 'compat-tests/console/screenshots.ts',
      build: true,
      options: '--out FOLDER',
      about: 'pictures of the console; renews docs/guides/console.png',
    },
    kubernetes: {
      file: 'compat-tests/kubernetes/run.ts',
      build: true,
      about: 'the Helm chart in a real API server',
    },
    platforms: {
      file: 'compat-tests/platforms/run.ts',
      build: true,
      takesNames: true,
      about: 'Windows under Wine, Bun, Deno and package managers; name suites to run only those',
    },
    scenario: {
      file: 'compat-tests/platforms/scenario.ts',
      build: true,
      takesNames: true,
      about: 'the main features on this system; name a command to test instead of the build',
    },
    avro: {
      file: 'tests/oracle/avro/check.ts',
      options: '--seed N --count N',
      about: "generated Avro schemas and payloads against Apache Avro's Java classes",
    },
    s3: { file: 'compat-tests/s3/run.ts', build: true, about: 'backups to a real S3 server, with faults' },
    moving: {
      file: 'compat-tests/moving/run.ts',
      build: true,
      takesNames: true,
      about: 'import, export, mirror and clone with real Kafka; name suites to run only those',
    },
    protoc: {
      file: 'tests/oracle/protoc/run.ts',
      options: '--seed N --count N',
      about: 'generated .proto files against protoc',
    },
    releases: {
      file: 'tests/oracle/releases/check.ts',
      about: "--as-version against each Kafka release's jars",
    },
    tutorials: {
      file: 'compat-tests/tutorials/run.ts',
      build: true,
      takesNames: true,
      about: 'the commands of the tutorials, against their output; name pages to run only those',
    },
    'testkit-python': {
      file: 'compat-tests/testkit-python/run.ts',
      options: '--quick',
      about: 'the wheels, installed into new projects',
    },
    'testkit-java': {
      file: 'compat-tests/testkit-java/run.ts',
      options: '--only PART,PART --no-build',
      about: 'the jars, installed into new Maven and Gradle projects',
    },
    'testkit-go': { file: 'compat-tests/testkit-go/run.ts', build: true, about: 'the Go example' },
    suites: { file: 'compat-tests/suites/run.ts', about: 'the test suites of franz-go and librdkafka' },
  },
};

function list(command) {
  const lines = Object.entries(COMMANDS[command]).map(([name, { about }]) => `  ${name.padEnd(16)} ${about}`);
  return [`npm run ${command} -- [NAME] [OPTION...]`, ...lines].join('\n');
}

function runNode(args) {
  const { status } = spawnSync(process.execPath, args, { stdio: 'inherit' });
  if (status !== 0) process.exit(status ?? 1);
}

/** The comment at the top of the program's file, and its options. */
function help({ file, options }) {
  const [, header] = /^\/\*\*([\s\S]*?)\*\//.exec(readFileSync(file, 'utf8'));
  return `${header.replace(/^ ?\*? ?/gm, '').trim()}${options ? `\n\nOptions: ${options}` : ''}`;
}

/** Returns a message about the first argument that does not fit `options`, or null. */
function checkOptions(options, args) {
  const values = new Map(
    [...options.matchAll(/(--\S+)(?: ([A-Z,]+))?/g)].map(([, name, value]) => [name, value]),
  );
  for (let at = 0; at < args.length; at++) {
    const name = args[at];
    if (!values.has(name)) return `Unknown argument "${name}".`;
    if (values.get(name) === undefined) continue;
    const value = args[++at];
    if (value === undefined) return `${name} needs a value.`;
    if (values.get(name) === 'N' && !/^\d+$/.test(value))
      return `${name} takes a whole number, not "${value}".`;
  }
  return null;
}

function fail(message) {
  console.error(message);
  process.exit(2);
}

function main([command, ...args]) {
  const programs = COMMANDS[command];
  const isNamed = Object.hasOwn(programs, args[0]);
  const program = isNamed ? programs[args.shift()] : Object.values(programs)[0];
  if (args.includes('--help'))
    return console.log(isNamed ? help(program) : `${list(command)}\n\n${help(program)}`);
  if (!isNamed && !program.takesNames && /^[^-]/.test(args[0] ?? ''))
    fail(`Unknown name "${args[0]}".\n${list(command)}`);
  const problem = program.options === undefined ? null : checkOptions(program.options, args);
  if (problem !== null) fail(`${problem}\nOptions: ${program.options}`);
  // .ci/run sets the variable once its `npm ci` has built everything.
  if (program.build && process.env.PYRALOG_IS_BUILT !== '1')
    runNode(['docker/build/build.mjs', ...(program.build === true ? ['code'] : program.build)]);
  const runner = require.resolve('./support/run.cjs');
  const all = [runner, program.file, ...args, ...(program.args ?? [])];
  if (program.flags) return runNode([...program.flags, ...all]);
  // In this process, so that signals reach the program and it can stop its brokers.
  process.argv = [process.argv[0], ...all];
  require(runner);
}

module.exports = { COMMANDS };
if (require.main === module) main(process.argv.slice(2));

// The programs behind `npm run bench`, `sim`, `chaos` and the other scripts of `COMMANDS`. The first argument names one,
// as in `npm run sim -- storage --seeds 100`; without a name the first of the list runs. `--help` prints the names,
// or the options of the named program.
const { readFileSync } = require('node:fs');
const { ensureBuilt } = require('./support/fresh-build.cjs');

/**
 * `build`: needs the bundles in dist/.
 * `args`: defaults that the user's arguments override.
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
      about: 'failover and graceful shutdown with thousands of busy partitions, or with five real clients',
    },
    restarts: {
      file: 'tests/bench/failover/restarts.ts',
      build: true,
      about: "hangs of librdkafka's transactions and pauses of consumers in rolling restarts",
    },
    kafkajs: {
      file: 'tests/bench/cluster/kafkajs.ts',
      build: true,
      about: "KafkaJS's rates of producing and consuming on three brokers, against the last release",
    },
    'sick-topics': {
      file: 'tests/bench/cluster/sick-topics.ts',
      build: true,
      about: "a client's healthy topic beside one that rejects writes, is throttled or has a large backlog",
    },
    rented: {
      file: 'tests/bench/rented/run.ts',
      build: true,
      about: 'real clients on modelled cloud volumes, a narrow link and fractions of a core',
    },
    profile: { file: 'tests/bench/profile.ts', build: true, about: 'where the CPU time goes; needs perf' },
    testkit: {
      file: 'tests/bench/testkit.ts',
      about: "start and reset of the Java test kit, against Spring's embedded Kafka",
    },
    waits: {
      file: 'tests/bench/waits/run.ts',
      build: true,
      about: 'ordinary tests with eleven kinds of client, against Kafka, kfake and the last release',
    },
    age: {
      file: 'tests/bench/age/run.ts',
      about: 'growth of each API, periodic task and start with the stored state',
    },
    'idle-partitions': {
      file: 'tests/bench/age/idle-partitions.ts',
      about: "growth of fetches, heartbeats and commits with a consumer's idle partitions",
    },
    scaling: {
      file: 'tests/bench/scaling/run.ts',
      build: true,
      about: 'growth of each API with its arrays; memory limits',
    },
    cost: {
      file: 'tests/bench/cost/run.ts',
      build: true,
      about: 'function calls, allocations and system calls for each request, against budgets',
    },
    table: { file: 'tests/bench/table.ts', build: true, about: 'CPU time and memory of consume --table' },
    capacity: {
      file: 'tests/bench/capacity.ts',
      build: true,
      about: 'producers, transactional ids and groups that fit into a container, against Kafka',
    },
    floor: { file: 'tests/bench/floor/server.ts', about: 'starts the minimal broker that --floor measures' },
    tools: {
      file: 'compat-tests/kafka-tools/start-times.ts',
      about: "start time of the Kafka tools, against Kafka's",
    },
  },
  sim: {
    brokers: {
      file: 'tests/sim/brokers-sim.ts',
      about: 'whole brokers with clients and faults',
    },
    general: {
      file: 'tests/sim/general-sim.ts',
      about: 'whole brokers with every feature switched on at random',
    },
    presets: {
      file: 'tests/sim/presets-sim.ts',
      about: 'whole brokers, with a preset that the seed chooses',
    },
    moves: {
      file: 'tests/sim/brokers-sim.ts',
      args: ['--first', '1000000000'],
      about: 'whole brokers while replicas move',
    },
    shares: { file: 'tests/sim/shares-sim.ts', about: 'the same with share groups' },
    buffers: {
      file: 'tests/sim/buffers-sim.ts',
      about: 'the same with large batches, narrow links and stalled disks',
    },
    flood: {
      file: 'tests/sim/flood-sim.ts',
      about: 'producers outrun a follower or a disk, in a small memory plan',
    },
    pressure: { file: 'tests/sim/pressure-sim.ts', about: 'the same while memory is short' },
    stops: { file: 'tests/sim/stops-sim.ts', about: 'stops that `cluster can-stop` allows, beside faults' },
    space: { file: 'tests/sim/space-sim.ts', about: 'small disks that are half full of compacted topics' },
    liveness: {
      file: 'tests/sim/liveness-sim.ts',
      about: 'progress while a minority has lasting faults',
    },
    shortage: {
      file: 'tests/sim/shortage-sim.ts',
      about: 'full service after a shortage of descriptors or memory',
    },
    volumes: {
      file: 'tests/sim/volumes-sim.ts',
      about: 'a small producer beside bulk work, on volumes with limited rates',
    },
    scale: {
      file: 'tests/sim/scale-sim.ts',
      about: 'growth of messages, bytes and work with the number of brokers',
    },
    operator: {
      file: 'tests/sim/operator-sim.ts',
      about: 'clusters whose disks are wiped, rolled back, cloned and recovered',
    },
    copies: {
      file: 'tests/sim/copies-sim.ts',
      about: 'backups, restores, exports, imports and mirrors in random order, against a model',
    },
    controls: {
      file: 'tests/sim/controls-sim.ts',
      about: 'random sequences of test controls, with clients that outlive them',
    },
    registry: {
      file: 'tests/sim/registry-sim.ts',
      about: "the schema registry's store, with faults and compaction",
    },
    mirror: {
      file: 'tests/sim/mirror-sim.ts',
      about: 'one cluster that mirrors another, with faults on both',
    },
    storage: {
      file: 'tests/sim/storage/storage-sim.ts',
      about: 'the log store on a disk that loses unsynced data',
    },
    raft: {
      file: 'tests/raft/raft-sim.ts',
      about: 'the Raft core',
    },
    partition: {
      file: 'tests/sim/partition/partition-sim.ts',
      about: 'replicated partitions',
    },
    links: {
      file: 'tests/src/cluster/links-sim.ts',
      about: 'the connections between brokers',
    },
    transactions: {
      file: 'tests/src/coordinator/transaction/chaos-sim.ts',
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
    'exactly-once': {
      file: 'tests/chaos/exactly-once.ts',
      build: true,
      about: 'kills Kafka Streams and a librdkafka producer in transactions, while their topics move',
    },
    rivals: {
      file: 'tests/chaos/rivals.ts',
      build: true,
      about: 'real clients compete for a transactional id, a group membership or the tasks of Kafka Streams',
    },
    groups: {
      file: 'tests/chaos/groups.ts',
      build: true,
      about: 'kills brokers under a group of real clients',
    },
    kafkajs: {
      file: 'tests/chaos/kafkajs.ts',
      build: true,
      about: 'KafkaJS producers and consumers through restarts, kills, pauses and moves, also behind a proxy',
    },
    'correct-programs': {
      file: 'tests/chaos/correct-programs.ts',
      build: true,
      about:
        'programs that a workaround could harm, through lost responses, a rolling restart and sick topics',
    },
    'old-consumers': {
      file: 'tests/chaos/correct-programs/old-consumers.ts',
      build: true,
      about:
        'consumers of Java 2.0 and kafka-python 2.0 through a rolling upgrade and the growth of one broker to three',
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
      about: 'a rolling restart under load, gated by the probe alone',
    },
    upgrade: {
      file: 'tests/chaos/upgrade.ts',
      build: true,
      about: 'a rolling upgrade from the last release, and a full stop of earlier ones',
    },
    fsync: {
      file: 'tests/sync-proof/run.ts',
      build: true,
      about: 'shows with strace that fsync precedes the ack',
    },
  },
  fuzz: {
    frames: {
      file: 'tests/fuzz/fuzz.ts',
      about: 'malformed frames',
    },
    import: {
      file: 'tests/fuzz/import.ts',
      about: 'damaged log directories of Kafka',
    },
    unauthenticated: {
      file: 'tests/fuzz/unauthenticated-run.ts',
      about: 'frames from clients that never authenticate',
    },
    search: {
      file: 'tests/fuzz/search.ts',
      about: "the console's search queries",
    },
    contents: {
      file: 'tests/fuzz/contents/run.ts',
      about: 'the parsers of tokens, SASL messages and other contents of requests',
    },
  },
  soak: {
    crowd: {
      file: 'tests/soak/crowd/run.ts',
      build: true,
      about: 'hundreds of real clients on a broker in a small container',
    },
    year: {
      file: 'tests/soak/year/run.ts',
      build: true,
      about: 'a year of CI jobs and a CDC pipeline in a small container, in virtual time',
    },
    cgroup: {
      file: 'tests/soak/cgroup/run.ts',
      build: true,
      about: 'overloaded brokers in small containers under cgroup v2',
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
      about: 'handwritten bugs that the simulators and tests must find',
    },
    generated: {
      file: 'tests/mutants/generated/run.ts',
      takesNames: true,
      about: 'a sample of generated one-line bugs in the code since the last release, or in the named paths',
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
      about: 'the console in headless Chromium',
    },
    alerts: {
      file: 'compat-tests/alerts/run.ts',
      build: true,
      about: 'the alerting rules in Prometheus, against a pipeline that breaks',
    },
    'cdc-rows': {
      file: 'compat-tests/cdc-rows/run.ts',
      build: true,
      about: 'the rows of change topics against four databases, through Debezium',
    },
    'cdc-pipelines': {
      file: 'compat-tests/cdc-pipelines/run.ts',
      build: true,
      about:
        "the manual's pipelines for MySQL, MariaDB, MongoDB and an outbox, through faults and a restore; name pipelines to run only those",
    },
    screenshots: {
      file: 'compat-tests/console/screenshots.ts',
      build: true,
      about: 'pictures of the console; renews those in docs/guides',
    },
    kubernetes: {
      file: 'compat-tests/kubernetes/run.ts',
      about: 'the Helm chart and its manual with real pods; name scenarios to run only those',
    },
    platforms: {
      file: 'compat-tests/platforms/run.ts',
      build: true,
      takesNames: true,
      about: 'Bun, Deno, package managers, arm64 and musl; name suites to run only those',
    },
    scenario: {
      file: 'compat-tests/platforms/scenario.ts',
      build: true,
      takesNames: true,
      about: 'the main features on this system; name a command to test instead of the build',
    },
    avro: {
      file: 'tests/oracle/avro/check.ts',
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
      about: 'the wheels, installed into new projects',
    },
    'testkit-java': {
      file: 'compat-tests/testkit-java/run.ts',
      about: 'the jars, installed into new Maven and Gradle projects',
    },
    'live-clients': {
      file: 'compat-tests/live-clients/run.ts',
      build: true,
      about: 'clients that stay connected through test controls and restores',
    },
    frameworks: {
      file: 'compat-tests/frameworks/run.ts',
      build: true,
      about:
        'Spring Cloud Stream, Quarkus and FastStream tests in random order, beside tests that fail and leak clients',
    },
    'testkit-go': { file: 'compat-tests/testkit-go/run.ts', build: true, about: 'the Go example' },
    'last-release': {
      file: 'compat-tests/last-release/run.ts',
      build: true,
      takesNames: true,
      about: "the documented names, tutorials and examples of the last release, against today's build",
    },
    'kafka-tests': {
      file: 'compat-tests/kafka-tests/run.ts',
      build: ['cache'],
      about: "Apache Kafka's own integration tests",
    },
    suites: { file: 'compat-tests/suites/run.ts', about: 'the test suites of franz-go and librdkafka' },
  },
};

function list(command) {
  const lines = Object.entries(COMMANDS[command]).map(([name, { about }]) => `  ${name.padEnd(16)} ${about}`);
  return [`npm run ${command} -- [NAME] [OPTION...]`, ...lines].join('\n');
}

/** Prints the comment at the top of the program's file. Returns whether the program can list its options itself. */
function printHelp({ file }) {
  const source = readFileSync(file, 'utf8');
  const [, header] = /^\/\*\*([\s\S]*?)\*\//.exec(source);
  console.log(`${header.replace(/^ ?\*? ?/gm, '').trim()}\n`);
  return /\/(support\/options|seed-program|brokers\/preset)';/.test(source);
}

function fail(message) {
  console.error(message);
  process.exit(2);
}

function main([command, ...args]) {
  const programs = COMMANDS[command];
  const isNamed = Object.hasOwn(programs, args[0]);
  const program = isNamed ? programs[args.shift()] : Object.values(programs)[0];
  const wantsHelp = args.includes('--help');
  if (wantsHelp && !isNamed) console.log(`${list(command)}\n`);
  if (wantsHelp && !printHelp(program)) return;
  if (!isNamed && !program.takesNames && /^[^-]/.test(args[0] ?? ''))
    fail(`Unknown name "${args[0]}".\n${list(command)}`);
  if (program.build && !wantsHelp) ensureBuilt(process.cwd());
  const runner = require.resolve('./support/run.cjs');
  const all = [runner, program.file, ...(program.args ?? []), ...args];
  // In this process, so that signals reach the program and it can stop its brokers.
  process.argv = [process.argv[0], ...all];
  require(runner);
}

module.exports = { COMMANDS };
if (require.main === module) main(process.argv.slice(2));

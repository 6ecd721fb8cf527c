// Makes `crashed.json.gz` beside this file: `node make.cjs CHECKOUT`, with a built checkout of commit 631af836. It holds
// the directories of three nodes after `kill -9`, without `reserve`, which has only zeros.
const { execFileSync, spawn } = require('node:child_process');
const { once } = require('node:events');
const { mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } = require('node:fs');
const { createRequire } = require('node:module');
const { tmpdir } = require('node:os');
const { join, resolve } = require('node:path');
const { setTimeout: pause } = require('node:timers/promises');
const { gzipSync } = require('node:zlib');

const PORT = 29492;
const checkout = resolve(process.argv[2]);
const program = join(checkout, 'dist/pyralog.js');
const directory = mkdtempSync(join(tmpdir(), 'pyralog-golden-'));
const settings = [
  'journal.file.bytes=1048576',
  'offsets.topic.num.partitions=1',
  'share.coordinator.state.topic.num.partitions=1',
  'cluster.balance=false',
  'cluster.silence.limit.ms=10000',
  'initial.scram.users=SCRAM-SHA-512=[name=alice,password=secret]',
];

/** The checkout's own client, since kafkajs lacks share groups. */
function loadClient() {
  const load = createRequire(join(checkout, 'package.json'));
  const contents = "export * from './protocol'; export * from './src/client/cluster';";
  const options = { bundle: true, platform: 'node', packages: 'external', write: false };
  const [{ text }] = load('esbuild').buildSync({ ...options, stdin: { contents, resolveDir: checkout } }).outputFiles;
  const bundle = { exports: {} };
  new Function('module', 'require', '__dirname', text)(bundle, load, join(checkout, 'dist'));
  return bundle.exports;
}

const client = loadClient();

function pyralog(line, input = '') {
  const args = [...line.split(' '), '--bootstrap-server', `127.0.0.1:${PORT}`];
  execFileSync(process.execPath, [program, ...args], { input, stdio: ['pipe', 'inherit', 'inherit'] });
}

/** Runs the cluster for the time of `work`, which gets a function that sends requests to node 0. */
async function withCluster(signal, work) {
  const args = ['start', '--nodes', '3', '--port', String(PORT), '--admin-port', '-1', '--data-dir', directory];
  const broker = spawn(process.execPath, [program, ...args, ...settings.flatMap((one) => ['--override', one])]);
  const exited = once(broker, 'exit');
  let output = '';
  broker.stderr.pipe(process.stderr);
  broker.stdout.on('data', (text) => {
    output += text;
    process.stdout.write(text);
  });
  const logged = async (pattern) => {
    while (!pattern.test(output)) {
      if (broker.exitCode !== null) throw new Error('The cluster has ended');
      await pause(100);
    }
  };
  const cluster = new client.Cluster({ bootstrap: [{ host: '127.0.0.1', port: PORT }], clientId: 'maker', timeoutMs: 60_000 });
  try {
    await logged(/serves Kafka/);
    const connection = await cluster.any();
    const send = async (api, body) => {
      const response = await connection.send({ request: client[`${api}Request`], response: client[`${api}Response`] }, body);
      const text = JSON.stringify(response);
      if (/[eE]rrorCode":[^0]/.test(text)) throw new Error(`${api}: ${text}`);
      return response;
    };
    await work(send, logged);
  } finally {
    await cluster.close();
    broker.kill(signal);
    await exited;
  }
}

async function createTopics(send) {
  const topic = (name, nodeId, configs) => ({
    name,
    numPartitions: -1,
    replicationFactor: -1,
    assignments: [{ partitionIndex: 0, brokerIds: [nodeId] }],
    configs: Object.entries({ 'retention.ms': '-1', ...configs }).map(([key, value]) => ({ name: key, value })),
  });
  const deadLetters = topic('dlq.jobs', 2, { 'errors.deadletterqueue.group.enable': 'true' });
  await send('CreateTopics', { topics: [topic('jobs', 0), topic('orders', 2), deadLetters], timeoutMs: 60_000 });
  pyralog('produce jobs', 'job 0\njob 1\njob 2\n');
  pyralog('produce orders', 'order 0\norder 1\n');
  const group = [
    'share.auto.offset.reset=earliest',
    'errors.deadletterqueue.topic.name=dlq.jobs',
    'errors.deadletterqueue.copy.record.enable=true',
  ];
  pyralog(`kafka-configs --alter --entity-type groups --entity-name workers --add-config ${group.join()}`);
}

/** The dead-letter topic has no leader, so the rejected records stay in the state `archiving`. */
async function rejectJobs(send) {
  const member = { groupId: 'workers', memberId: 'worker' };
  for (let memberEpoch = 0, isAssigned = false, attempt = 0; !isAssigned; attempt++, await pause(100)) {
    try {
      const [{ nodeId }] = (await send('FindCoordinator', { keyType: 0, coordinatorKeys: ['workers'] })).coordinators;
      const cluster = new client.Cluster({ bootstrap: [{ host: '127.0.0.1', port: PORT + nodeId }], clientId: 'maker', timeoutMs: 60_000 });
      const exchange = { request: client.ShareGroupHeartbeatRequest, response: client.ShareGroupHeartbeatResponse };
      const response = await (await cluster.any()).send(exchange, { ...member, memberEpoch, subscribedTopicNames: ['jobs'] });
      await cluster.close();
      if (response.errorCode !== 0) throw new Error(`ShareGroupHeartbeat: ${response.errorCode}`);
      memberEpoch = response.memberEpoch;
      isAssigned = response.assignment?.topicPartitions.length > 0;
    } catch (error) {
      if (attempt > 300) throw error;
    }
  }
  const [{ topicId }] = (await send('Metadata', { topics: [{ name: 'jobs' }] })).topics;
  const session = (shareSessionEpoch, acknowledgementBatches) => ({
    ...member,
    shareSessionEpoch,
    topics: [{ topicId, partitions: [{ partitionIndex: 0, acknowledgementBatches }] }],
  });
  const limits = { maxWaitMs: 30_000, minBytes: 1, maxRecords: 10, batchSize: 10, forgottenTopicsData: [] };
  await send('ShareFetch', { ...session(0, []), ...limits });
  // Reject, reject, accept.
  await send('ShareAcknowledge', session(1, [{ firstOffset: 0, lastOffset: 2, acknowledgeTypes: [3, 3, 1] }]));
}

async function main() {
  const own = join(directory, '2');
  await withCluster('SIGTERM', createTopics);
  renameSync(own, `${directory}.aside`);
  await withCluster('SIGTERM', async (send) => {
    pyralog('cluster abandon orders');
    await rejectJobs(send);
  });
  rmSync(own, { recursive: true });
  renameSync(`${directory}.aside`, own);
  await withCluster('SIGKILL', async (_send, logged) => {
    await logged(/stray log/);
    // Its commit makes the mark of the stray durable.
    pyralog('produce dlq.jobs', 'first\n');
  });
  const files = readdirSync(directory, { recursive: true })
    .filter((name) => statSync(join(directory, name)).isFile() && !/(reserve|lock)$/.test(name))
    .map((name) => [name, readFileSync(join(directory, name), 'base64')]);
  writeFileSync(join(__dirname, 'crashed.json.gz'), gzipSync(JSON.stringify(Object.fromEntries(files))));
  rmSync(directory, { recursive: true });
}

main();

// Makes the files beside this one: `node make.cjs CHECKOUT`, with a built checkout of release 0.4.0. They hold the same
// data as those of release 0.3.0, and each kind of state that was added since. It needs root, to mount a small disk.
const { execFileSync, spawn } = require('node:child_process');
const { once } = require('node:events');
const { mkdirSync, statfsSync, writeFileSync } = require('node:fs');
const { join } = require('node:path');
const { checkout, pack, pause, PORT, startBroker } = require('../release-0.1.0/make.cjs');
const { makeAll, OWN, pyralog, running, scratch } = require('../release-0.2.0/make.cjs');
const { fillProducers, kill, makeBackup } = require('../release-0.3.0/make.cjs');

const program = join(checkout, 'dist/pyralog.js');
const offline = (line) => execFileSync(process.execPath, [program, ...line.split(' ')], { stdio: 'inherit' });
const save = (directory, name, folder = __dirname) => pack(directory, Date.now(), join(folder, `${name}.json.gz`));

function propertiesFile(settings) {
  const file = join(scratch, `${settings['node.id']}.properties`);
  writeFileSync(file, Object.entries(settings).map((pair) => `${pair.join('=')}\n`).join(''));
  return file;
}

const nodeSettings = (nodeId, directory) => ({
  'node.id': nodeId,
  'process.roles': 'broker,controller',
  'log.dirs': directory,
  listeners: `PLAINTEXT://127.0.0.1:${PORT + nodeId - 1},CONTROLLER://127.0.0.1:${PORT + 30 + nodeId}`,
  'controller.listener.names': 'CONTROLLER',
});

/** Starts one of three nodes, in a folder below `directory`. */
function startNode(directory, nodeId, more = {}) {
  const file = propertiesFile({
    ...nodeSettings(nodeId, join(directory, `${nodeId}`)),
    'controller.quorum.voters': [1, 2, 3].map((id) => `${id}@127.0.0.1:${PORT + 30 + id}`),
    'journal.file.bytes': 1 << 20,
    'log.cleaner.backoff.ms': 500,
    'log.retention.check.interval.ms': 500,
    ...more,
  });
  const broker = spawn(process.execPath, [program, 'start', '--config', file, '--admin-port', '-1']);
  for (const stream of [broker.stdout, broker.stderr]) stream.pipe(process.stdout);
  running.push(broker);
  return broker;
}

const logged = (broker, text) =>
  new Promise((resolve) => {
    for (const stream of [broker.stdout, broker.stderr]) stream.on('data', (chunk) => chunk.includes(text) && resolve());
  });

function makeFormatted() {
  const directory = join(scratch, 'formatted');
  const file = propertiesFile({ ...nodeSettings(1, directory), 'controller.quorum.bootstrap.servers': `127.0.0.1:${PORT + 31}` });
  offline(`kafka-storage format -c ${file} -t Z29sZGVuLWRpcmVjdG9yeQ --standalone --feature transaction.version=1 --feature share.version=1`);
  save(directory, 'formatted');
}

/** Node 3 misses the replacement of all rows, returns with too little room for two copies, and is killed when it has dropped its own. */
async function makeDropped() {
  const directory = join(scratch, 'dropped');
  const small = join(directory, '3');
  const start = (nodeId, more) => startNode(directory, nodeId, more);
  // The drafts make compaction change every segment, so that they all belong to the copy.
  const fill = (value) =>
    pyralog(OWN, 'produce table --key-delimiter =', Array.from({ length: 40 }, (_, row) => `row-${row}=draft\nrow-${row}=${value.padEnd(100_000, '.')}\n`).join(''));
  mkdirSync(small, { recursive: true });
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=64m', 'tmpfs', small]);
  try {
    await Promise.all([1, 2, 3].map((nodeId) => logged(start(nodeId), 'serves Kafka on')));
    const configs = ['cleanup.policy=compact,delete', 'retention.ms=-1', 'segment.bytes=1048576', 'min.cleanable.dirty.ratio=0.01', 'file.delete.delay.ms=0'];
    pyralog(OWN, `kafka-topics --create --topic table --replica-assignment 1:2:3 --config ${configs.join(' --config ')}`);
    fill('old');
    await kill(running.pop());
    const cordoned = { 'cordoned.log.dirs': '*' };
    await logged(start(3, cordoned), 'serves Kafka on');
    await pause(3000);
    running.at(-1).kill('SIGTERM');
    await once(running.pop(), 'exit');
    fill('missed');
    fill('new');
    // Compaction does not wait for a replica that needs a copy anyway.
    pyralog(OWN, 'topic trim table --to 160');
    while (pyralog(OWN, 'consume table --from-beginning -n 1').startsWith('draft')) await pause(1000);
    await pause(5000);
    const { bfree, blocks, bsize } = statfsSync(small);
    execFileSync('mount', ['-o', `remount,size=${(blocks - bfree) * bsize + (3 << 20)}`, small]);
    await logged(start(3, cordoned), 'table-0 has dropped');
    await Promise.all(running.splice(0).map(kill));
    save(directory, 'dropped');
  } finally {
    execFileSync('umount', ['--lazy', small]);
  }
}

/** Only the backup of a cluster that was restored before has a `fencedLeaderEpoch` above 0. */
async function makeSecondBackup(restored, folder) {
  const [backup, rewound] = [join(scratch, 'second-backup'), join(scratch, 'rewound')];
  running.push(await startBroker(restored, {}));
  pyralog(OWN, `cluster backup ${backup}`);
  await kill(running.pop());
  save(backup, 'second-backup', folder);
  offline(`cluster restore ${backup} ${rewound}`);
  save(rewound, 'rewound', folder);
}

async function main() {
  makeFormatted();
  await makeDropped();
  await makeSecondBackup(await makeBackup(__dirname), __dirname);
  await makeAll(__dirname, 'src/data-dir/s3/backups', fillProducers);
}

module.exports = { logged, makeSecondBackup, save, startNode };
if (require.main === module) void main();

// Makes directories with mirrors: `node make.cjs CHECKOUT FOLDER`, with a built checkout. The source is a second broker
// with the data of release 0.1.0. Mirror `live` goes on, and `moved` is promoted by force, with an open transaction.
const { execFileSync } = require('node:child_process');
const { once } = require('node:events');
const { mkdtempSync, rmSync } = require('node:fs');
const { tmpdir } = require('node:os');
const { join, resolve } = require('node:path');
const { checkout, makeDirectories, pack, PORT, startBroker } = require('../release-0.1.0/make.cjs');

const [SASL_PORT, OWN_PORT] = [PORT + 1, PORT + 2];
const source = {
  listeners: `PLAINTEXT://127.0.0.1:${PORT},SASL_PLAINTEXT://127.0.0.1:${SASL_PORT}`,
  'sasl.enabled.mechanisms': 'PLAIN',
  'listener.name.sasl_plaintext.plain.sasl.jaas.config':
    'org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="golden";',
};
const SOURCE = `--source 127.0.0.1:${SASL_PORT} --source-sasl alice --source-sasl-mechanism PLAIN`;
const endings = [
  ['SIGTERM', 'closed'],
  ['SIGKILL', 'crashed'],
];
const scratch = mkdtempSync(join(tmpdir(), 'pyralog-make-'));
process.on('exit', () => rmSync(scratch, { recursive: true }));

function pyralog(line, port = OWN_PORT, input = '') {
  const args = [join(checkout, 'dist/pyralog.js'), ...line.split(' '), '-b', `127.0.0.1:${port}`];
  return execFileSync(process.execPath, args, { input, encoding: 'utf8', env: { PYRALOG_SOURCE_PASSWORD: 'golden' } });
}

/** Compaction removes a whole batch, for which the mirror writes an empty one. */
function makeGap() {
  const settings = ['cleanup.policy=compact', 'segment.ms=1', 'min.cleanable.dirty.ratio=0'];
  pyralog(`topic create gaps --partitions 1 ${settings.map((one) => `--config ${one}`).join(' ')}`, PORT);
  for (const line of ['a=1', 'b=removed', 'b=2', 'c=1']) pyralog('produce gaps --acks 1 --key-delimiter =', PORT, `${line}\n`);
  for (let attempt = 0; pyralog('consume gaps -e', PORT).includes('removed'); attempt++)
    if (attempt === 100) throw new Error('gaps is not compacted');
  // Otherwise the copy would be compacted too.
  pyralog('topic alter gaps --delete segment.ms', PORT);
}

void makeDirectories(scratch, source, async () => {
  const [signal, name] = endings.shift();
  makeGap();
  const [directory, madeAtMs] = [join(scratch, name), Date.now()];
  const broker = await startBroker(directory, { listeners: `PLAINTEXT://127.0.0.1:${OWN_PORT}` });
  try {
    pyralog(`mirror start live ${SOURCE} --exclude transactions,shortened`);
    pyralog(`mirror start moved ${SOURCE} --topics transactions,shortened --groups=`);
    for (const mirror of ['live', 'moved']) pyralog(`mirror verify ${mirror} ${SOURCE}`);
    pyralog('mirror promote moved --force');
  } finally {
    broker.kill(signal);
  }
  await once(broker, 'exit');
  pack(directory, madeAtMs, resolve(process.argv[3], `${name}.json.gz`));
});

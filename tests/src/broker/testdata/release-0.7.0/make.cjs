// Makes the files beside this one: `node make.cjs CHECKOUT`, with a built checkout of release 0.7.0. They hold the same
// data as those of release 0.6.0, and each kind of state that was added since.
const { join } = require('node:path');
const { startBroker } = require('../release-0.1.0/make.cjs');
const { fillSchemas, fillTopics, makeAll, OWN, registryOf, running, scratch } = require('../release-0.2.0/make.cjs');
const { fillProducers, kill, makeBackup } = require('../release-0.3.0/make.cjs');
const { makeSecondBackup, save } = require('../release-0.4.0/make.cjs');

/** A cluster that is founded with `--env` gets the file `states/.variables-0.6`. */
async function makeMarked() {
  const directory = join(scratch, 'marked');
  const config = { ...registryOf(OWN), 'advertised.listeners': `PLAINTEXT://127.0.0.1:${OWN.port}` };
  running.push(await startBroker(directory, config, ['--env', 'apache']));
  fillTopics(OWN, 1);
  await fillSchemas(OWN);
  await kill(running.pop());
  save(directory, 'marked', __dirname);
}

async function main() {
  await makeMarked();
  await makeSecondBackup(await makeBackup(__dirname), __dirname);
  await makeAll(__dirname, 'src/data-dir/s3/upload', fillProducers);
}

void main();

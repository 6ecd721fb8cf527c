// Writes the executable's code cache: `write-code-cache.cjs ASSETS DATA_DIR`, where ASSETS maps names to paths in JSON. It
// starts a broker first, so that the cache holds every function that a start calls.
const { readFileSync, writeFileSync } = require('node:fs');
const { dirname } = require('node:path');
const v8 = require('node:v8');
const { Script } = require('node:vm');

const [json, dataDir] = process.argv.splice(2);
const assets = JSON.parse(json);
const sea = { isSea: () => true, getRawAsset: (name) => readFileSync(assets[name]) };

// V8 accepts a cache only under the flags with which it was written, and the executable begins with the defaults.
v8.setFlagsFromString = () => {};
// The builder's own settings must not affect this broker.
for (const name of Object.keys(process.env)) if (/^(?:KAFKA|PYRALOG)_/.test(name)) delete process.env[name];
process.argv.push('start', '--host', '127.0.0.1', '--port', '0', '--admin-port', '0');
process.argv.push('--data-dir', dataDir, '--ready-json');

const script = new Script(readFileSync(assets['pyralog.js'], 'utf8'), { filename: 'pyralog.js' });
// The only output is the ready line.
process.stdout.write = () => {
  writeFileSync(assets['pyralog.code'], script.createCachedData());
  process.exit();
};
const load = (id) => (id === 'node:sea' ? sea : require(id));
script.runInThisContext()(load, { exports: {} }, process.execPath, dirname(process.execPath));

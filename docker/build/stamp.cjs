// Records which source the bundles in dist/ were built from, so that the tests need not build them again.
const { createHash } = require('node:crypto');
const { existsSync, readdirSync, readFileSync, statSync, writeFileSync } = require('node:fs');
const { join } = require('node:path');

const SOURCE_FOLDERS = ['src', 'protocol', 'storage', 'raft', 'docker/build'];
const SOURCE_FILES = ['NOTICE', 'package.json', 'tsconfig.json', 'node_modules/.package-lock.json'];

function filesBelow(folder) {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) =>
    entry.isDirectory() ? filesBelow(join(folder, entry.name)) : [join(folder, entry.name)],
  );
}

/** Changes when one of the files is written, replaced or deleted. */
function fingerprint(paths) {
  const hash = createHash('sha1');
  for (const path of paths) {
    const stat = statSync(path, { throwIfNoEntry: false });
    hash.update(`${path} ${stat?.size} ${stat?.mtimeMs} ${stat?.ctimeMs}\n`);
  }
  return hash.digest('hex');
}

/** The files of the package that the build's step `code` writes, relative to the project. */
function builtFiles(root) {
  const { files } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  return files.filter((file) => file.startsWith('dist/') && !file.startsWith('dist/types/'));
}

/** Call this before a build, so that an edit during the build causes another. */
function stampOf(root) {
  const inRoot = (path) => join(root, path);
  const source = fingerprint([
    ...SOURCE_FILES.map(inRoot),
    ...SOURCE_FOLDERS.map(inRoot).flatMap(filesBelow),
  ]);
  const state = () => `${source} ${fingerprint(builtFiles(root).map(inRoot))}`;
  const path = inRoot('dist/.fresh');
  return {
    isCurrent: () => existsSync(path) && readFileSync(path, 'utf8') === state(),
    write: () => writeFileSync(path, state()),
  };
}

module.exports = { builtFiles, stampOf };

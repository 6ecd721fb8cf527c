// The bundles that can meet in one process or thread. If two of them defined the same class, `instanceof` would fail
// in the package although it works in the tests, which load the source.
import { readFileSync } from 'node:fs';
import { basename, join } from 'node:path';

const FORMATS = ['avro', 'protobuf', 'json-schema'];
const LIBRARIES = ['yargs', 'pretty', 'asn1'];
const BROKER_OPTIONS = ['apis', 'console', 'mirror', 'kafka-dir', 'old-formats', 'jose', ...FORMATS];

export const PROCESSES = {
  'a broker': ['pyralog', 'start', 'demo', ...BROKER_OPTIONS, ...LIBRARIES],
  'an embedded broker': ['index', 'embedded', ...BROKER_OPTIONS],
  'a standalone service': ['pyralog', 'start', 'standalone', 'jose', ...FORMATS],
  'a command': ['pyralog', 'commands', 'kafka-dir', 's3', ...FORMATS],
  'a Kafka tool': ['pyralog', 'tools'],
  'a schema thread': ['schema-thread', ...FORMATS],
  'a key store thread': ['key-store-thread', 'asn1'],
  'a compression thread': ['codecs'],
  "the console's page": ['script'],
};

/** A declaration or an expression. */
const CLASS = /\bclass(?:\s+[\w$]+)?\s*(?:[{<]|extends\b|implements\b)/;

/** The code of each source file in a bundle, which esbuild begins with a comment that names the file. */
function sectionsOf(text) {
  const parts = text.split(/^\/\/ (\S+\.(?:[cm]?js|tsx?|json))$/m);
  const sections = new Map();
  for (let at = 1; at < parts.length; at += 2)
    sections.set(parts[at], (sections.get(parts[at]) ?? '') + parts[at + 1]);
  return sections;
}

/** By the name of each bundle, the code that it has from each source file. A minified one counts the whole file. */
export function contentsOf(root, results) {
  const contents = new Map();
  for (const { metafile, outputFiles } of results) {
    for (const [path, { inputs }] of Object.entries(metafile.outputs)) {
      if (!path.endsWith('.js')) continue;
      const sections = sectionsOf(
        outputFiles.find((file) => basename(file.path) === basename(path))?.text ?? '',
      );
      const codeOf = (file) => sections.get(file) ?? readFileSync(join(root, file), 'utf8');
      const files = Object.keys(inputs).filter(
        (file) => inputs[file].bytesInOutput > 0 && file !== '<stdin>',
      );
      contents.set(basename(path, '.js'), Object.fromEntries(files.map((file) => [file, codeOf(file)])));
    }
  }
  return contents;
}

/** @param contents  From `contentsOf`. @throws if a class exists twice in a process, or a bundle is in none. */
export function checkClasses(contents) {
  const listed = Object.values(PROCESSES).flat();
  const problems = [...contents.keys()]
    .filter((name) => !listed.includes(name))
    .map((name) => `Add the bundle ${name}.js to a process in docker/build/processes.mjs.`);
  for (const [description, names] of Object.entries(PROCESSES)) {
    const owners = new Map();
    for (const name of names) {
      for (const [file, code] of Object.entries(contents.get(name) ?? {})) {
        // A second link to a feature would run its bundle, and so define its classes, again.
        if (!file.startsWith('feature:') && !CLASS.test(code)) continue;
        if (owners.has(file))
          problems.push(
            `In ${description}, both ${owners.get(file)}.js and ${name}.js define the classes of ${file}.`,
          );
        owners.set(file, name);
      }
    }
  }
  if (problems.length > 0) throw new Error(problems.join('\n'));
}

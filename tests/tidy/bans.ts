/**
 * Words that a file may not contain, each with a sample that must be caught and one that must not: a rule that cannot
 * fail protects nothing.
 */
import { isWithin, libraries, moduleOf, page, worldFiles } from './layers';
import { lineAt, type Problem, type Source } from './source';

export interface Ban {
  readonly name: string;
  readonly instead: string;
  /** Searched in code: comments and strings are blank there. */
  readonly pattern: RegExp;
  /** Files that may not be imported either, without their extension, and such folders. */
  readonly imports?: readonly string[];
  /** Folders (ending in `/`) where the ban holds. */
  readonly where: readonly string[];
  /** Files and folders where it does not. */
  readonly except: readonly string[];
  /** Nor does it in files whose path ends with this. */
  readonly exceptSuffix?: string;
  readonly bad: readonly string[];
  readonly good: readonly string[];
}

const product = ['protocol/', 'storage/', 'raft/', 'src/'];
const all = [...product, 'tests/', 'compat-tests/'];
const mayWait = [
  page,
  'src/handlers/',
  'src/workarounds/',
  'src/server/',
  'src/http/',
  'src/services/',
  'src/test-controls/',
  'src/data-dir/',
  'src/broker/',
  'src/migration/',
];

const forAllClients = ['src/handlers/', 'src/server/', 'src/partition/'];

export const bans: readonly Ban[] = [
  {
    name: 'undeclared message between brokers',
    instead: 'declare it with peerCall or peerNotice',
    pattern: /\b(?:peers|links|relay)[?!]?\.(?:onRequest|onTold|request|tell)\(/g,
    where: ['src/'],
    // These pass on messages that are declared elsewhere.
    except: [
      'src/cluster/peer-message.ts',
      'src/cluster/relay.ts',
      'src/partition/context.ts',
      'src/services/rest/',
    ],
    bad: ['options.peers?.onRequest(name, take);', 'this.#peers.tell(nodeId, name, body);'],
    good: ['spaceCall.handle(peers, take);'],
  },
  {
    name: 'clock',
    instead: 'take host.monotonic or host.brokerTime',
    pattern: /\bDate\.now\b|\bnew Date\(\s*\)|\bperformance\.now\b|\bhrtime\b|\bprocess\.uptime\b/g,
    where: product,
    except: [
      'src/host/node/host.ts',
      'src/services/rest/',
      'src/services/console/server/test-controls.ts',
      page,
      ...worldFiles.main,
    ],
    bad: [
      'const nowMs = Date.now();',
      'const at = new Date();',
      'performance.now()',
      'process.hrtime.bigint()',
    ],
    good: ["const words = 'Date.now';", '// Date.now', 'const at = new Date(timestampMs);'],
  },
  {
    name: 'random',
    instead: 'take host.random',
    pattern: /\bMath\.random\b|\brandom(?:UUID|Bytes|Int|FillSync)\b|\bgetRandomValues\b/g,
    where: product,
    except: [page, 'src/host/node/host.ts', 'src/client/random.ts', ...worldFiles.lock],
    bad: ['const at = Math.random() * 5;', 'const id = randomUUID();', 'crypto.randomBytes(16)'],
    good: ['host.random.bytes(16)', 'random.below(5)'],
  },
  {
    name: 'timer',
    instead: 'take host.monotonic.after, host.brokerTime.after or host.endOfTurn',
    pattern: /\bset(?:Timeout|Interval|Immediate)\b|\bprocess\.nextTick\b|\bqueueMicrotask\b/g,
    where: product,
    except: [
      'src/host/node/',
      'src/services/rest/',
      page,
      ...worldFiles.http,
      ...worldFiles.disk,
      ...worldFiles.lock,
      ...worldFiles.main,
    ],
    bad: ['setTimeout(run, 5);', 'setImmediate(run);', 'process.nextTick(run);', 'queueMicrotask(run);'],
    good: ['host.monotonic.after(5, run);', 'clearTimeout(timer);', "const label = 'setTimeout';"],
  },
  {
    name: 'promise',
    instead: 'submit, and be called: below the handlers nothing waits (docs/internals/decisions/0004)',
    pattern: /\basync\b|\bawait\b(?!\()|\bPromise\b|\.then\(/g,
    where: product,
    // jwt.ts turns the promises of a library into a callback; formats/ loads code on first use.
    except: [
      ...mayWait,
      'src/security/sasl/jwt.ts',
      'src/schema/formats/',
      ...worldFiles.lock,
      ...worldFiles.main,
    ],
    bad: [
      'async function read() {}',
      'await done;',
      'function read(): Promise<void> {}',
      'read().then(done);',
    ],
    good: ['const awaiting = 1;', 'waits.await(1, done);', '// the Promise is kept', "fail('await');"],
  },
  {
    name: 'bare promise',
    instead:
      'use `delayed` (src/handlers/common/delayed.ts), so that an exception in a callback fails only its request',
    pattern: /\bnew Promise\b|\bPromise\.withResolvers\b/g,
    where: ['src/handlers/', 'src/workarounds/'],
    // Produce and Fetch catch the exceptions of their callbacks themselves, without closures for each request.
    except: [
      'src/handlers/common/delayed.ts',
      'src/handlers/common/pending-response.ts',
      'src/handlers/00-produce.ts',
      'src/handlers/01-fetch.ts',
    ],
    bad: ['const response = new Promise((resolve) => list(resolve));', 'Promise.withResolvers()'],
    good: ['const response = delayed((respond) => list(respond(asIs)));', 'await Promise.all(results);'],
  },
  {
    name: 'table of topics',
    instead:
      'use src/handlers/common/topics.ts, which finds only the topics that the request was authorized for',
    pattern: /\btopicsBy(?:Id|Name)\b/g,
    where: ['src/handlers/', 'src/workarounds/'],
    // Other brokers call these without a request. A client's AddPartitionsToTxn looks up its topics before any wait.
    except: [
      'src/handlers/common/topics.ts',
      'src/handlers/24-add-partitions-to-txn.ts',
      'src/handlers/27-write-txn-markers.ts',
      'src/handlers/common/rewound-offsets.ts',
    ],
    bad: ['image.topicsByName.get(name)', 'const { topicsById } = context.arrival;'],
    good: ['findTopic(context, { name })'],
  },
  {
    name: 'client software',
    instead: 'wrap the handler in src/workarounds/, or take the decision as an argument from src/broker/',
    pattern: /\bsoftware\b|\b(?:s|clientS)oftware(?:Name|Version)\b/g,
    where: forAllClients,
    // These validate, keep or report the name.
    except: [
      'src/handlers/18-api-versions.ts',
      'src/handlers/common/client-metrics.ts',
      'src/handlers/reports/report-clients.ts',
      'src/server/client-software.ts',
      'src/server/connection.ts',
    ],
    bad: [
      'if (connection.client?.software) return;',
      'const { software } = client;',
      'request.clientSoftwareName',
    ],
    good: [
      '// The software of librdkafka retries this.',
      "type Client = Pick<ConnectionDetails, 'software'>;",
    ],
  },
  {
    // This also holds for the files that may read the name.
    name: 'decision about client software',
    instead: 'wrap the handler in src/workarounds/, or take the decision as an argument from src/broker/',
    pattern:
      /\bsoftware[?!]?\.(?:name|version)(?:\s*[=!]==|[?!]?\.|\))|\bclientSoftware(?:Name|Version)(?:\s*[=!]==(?! '')|\.)/g,
    imports: ['src/telemetry/client-software', 'src/workarounds/'],
    where: forAllClients,
    except: [],
    bad: [
      "import { isLibrdkafka } from '../telemetry/client-software';",
      "import type { Signs } from '../workarounds/kafkajs-signs';",
      "if (this.software?.name === 'kgo') return;",
      "software.name.startsWith('sarama')",
      '/rdkafka/.test(software.name)',
      "request.clientSoftwareName !== 'kgo'",
    ],
    good: [
      "import { softwareOf } from './client-software';",
      "['client_software_name', software?.name ?? UNKNOWN]",
      "request.clientSoftwareName === ''",
    ],
  },
  {
    name: 'alias',
    instead: 'use `authorizedSubject`, and work with its result: an alias can change during any wait',
    pattern: /\bresolveAlias\b|\.alias\b/g,
    where: ['src/services/'],
    // The last two only list aliases or check records against them, and do not wait in between.
    except: [
      'src/services/registry/subject-names.ts',
      'src/services/registry/state/',
      'src/services/registry/api/ids.ts',
      'src/services/registry/validation/subjects.ts',
    ],
    bad: ['register(resolveAlias(state, name));', 'state.config(name)?.alias'],
    good: ["call.subject('register')", 'const aliases = 1;'],
  },
  {
    name: 'process',
    instead: 'only main.ts reads the environment and ends the process',
    pattern: /\bprocess\.(?:env|argv|exit|on|once|cwd)\b/g,
    where: product,
    except: [...worldFiles.main, ...worldFiles.lock, 'src/host/node/heap.ts'],
    bad: ['const home = process.env.HOME;', 'process.exit(1);'],
    good: ['process.platform', 'const process1 = { exits: 1 };'],
  },
  {
    name: 'private API of Node',
    instead:
      'wrap it in a file named *-internals.ts, with a test and a public fallback or an error at the start',
    // `_malloc` and `_free` are the exports of a WebAssembly library.
    pattern:
      /(?<!\.)\._(?!malloc\b|free\b)[a-z]\w*|\b_(?:handle|parent|(?:read|writ)ableState)\b|\b(?:utf8|latin1|ascii|hex|base64|base64url|ucs2)(?:Slice|Write)\b|\bSymbol\.species\b|\bsetFlagsFromString\b|\bprocess\.binding\b|\bgetOwnPropertySymbols\b/g,
    where: product,
    except: [],
    exceptSuffix: '-internals.ts',
    bad: [
      'server._connections',
      'const { _handle } = socket;',
      'buffer.utf8Slice(0, 1)',
      'Reflect.get(Buffer, Symbol.species)',
      'v8.setFlagsFromString(flag)',
      'process.binding(name)',
    ],
    good: ['module._malloc(1)', 'function f(_error, ..._rest) {}', "const topic = 'a._schemas';"],
  },
  {
    name: 'console',
    instead: 'take a Logger (src/telemetry/logger.ts)',
    pattern: /\bconsole\./g,
    where: product,
    except: [],
    bad: ['console.log(1);'],
    good: ["const name = 'console.log';"],
  },
  {
    name: 'module state',
    instead: 'several brokers live in one process: hold state in what broker/broker.ts constructs',
    pattern:
      /^(?:export )?(?:declare )?(?:let|var)\b|^\s+(?:(?:public|private|protected) )?static (?!readonly\b|async\b|\*)#?\w+\s*[:=]/gm,
    where: product,
    except: [],
    bad: ['let count = 0;', 'export let count = 0;', 'var count = 0;', 'class A {\n  static count = 0;\n}'],
    good: [
      'function f() {\n  let count = 0;\n}',
      'class A {\n  static readonly max = 5;\n}',
      'class A {\n  static of() {}\n}',
    ],
  },
  {
    name: 'default export',
    instead: 'named exports: a name that is searched for is found',
    pattern: /^export default\b|\bas default\b/gm,
    where: all,
    except: [],
    bad: ['export default class A {}', 'export { a as default };'],
    good: ['export const byDefault = 1;'],
  },
  {
    name: 'literal spread',
    instead: 'write the members directly: the compiler does not check property names inside a spread',
    pattern: /\.\.\.\{(?![^{}]*\} *:)|\.\.\.\[[^[\]]*\](?= *[,\])])/g,
    where: [...all, 'docker/'],
    except: [],
    bad: ['const a = { ...{ b, c }, d };', 'const a = [...[b, c], d];', 'run(...[b, c]);'],
    good: ['const a = { ...(b ? { c } : {}) };', 'const a = [...[b, c].map(d)];', 'function a(...[b]: C) {}'],
  },
  {
    name: 'barrel',
    instead: 'import from the file that declares it; only entry points re-export',
    pattern: /^export (?:type )?(?:\*|\{[^}]*\}) *(?:as \w+ )?from\b/gm,
    where: all,
    except: libraries.map((entryPoint) => `${entryPoint}/index.ts`),
    bad: [
      "export * from './types';",
      "export { a } from './a';",
      "export type { A } from './a';",
      "export * as a from './a';",
    ],
    good: ['export { a };', 'export const a = 1;', "import { a } from './a';"],
  },
];

export function checkBan(ban: Ban, source: Source): readonly Problem[] {
  if (ban.where === product && moduleOf(source.path) === null) return [];
  if (!isWithin(source.path, ban.where) || isWithin(source.path, ban.except)) return [];
  if (ban.exceptSuffix !== undefined && source.path.endsWith(ban.exceptSuffix)) return [];
  const matches = [...source.code.matchAll(ban.pattern)].map((match) => ({
    line: lineAt(source.code, match.index + match[0].length - match[0].trimStart().length),
    text: match[0].trim(),
  }));
  const imports = source.imports
    .filter(({ target }) => target !== null && isWithin(target, ban.imports ?? []))
    .map(({ line, specifier }) => ({ line, text: specifier }));
  return [...matches, ...imports].map(({ line, text }) => ({
    path: source.path,
    line,
    words: `${ban.name} \`${text}\`: ${ban.instead}`,
  }));
}

/** Classes of which a constant may be made at module level: they hold nothing that a broker could change. */
const inert =
  /^new (?:RegExp|TextDecoder|TextEncoder|DataView|(?:Big)?(?:Ui|I)nt(?:8|16|32|64)(?:Clamped)?Array|Float(?:32|64)Array)\b/;
const collection = /^(?:new (?:Map|Set|WeakMap|WeakSet|Array)\b|\[|\{\s*\}|Object\.create\b)/;

/**
 * A collection at module level is state unless its type says that it never changes, so `readonly`, `Readonly…` or
 * `as const` is demanded; an instance of a class at module level has a lifetime that no broker owns. Typed arrays and
 * Buffers pass: tables and scratch space, which no rule of this kind can tell from state.
 */
export function checkModuleCollections(source: Source): readonly Problem[] {
  if (!isWithin(source.path, product)) return [];
  const problems: Problem[] = [];
  for (const match of source.code.matchAll(/^(?:export )?const (\w+)\s*(?::([^=]*(?:=>[^=]*)*?))? = /gm)) {
    const start = match.index + match[0].length;
    const initial = source.code.slice(start, statementEnd(source.code, start));
    const type = match[2] ?? '';
    const isReadonly = /\breadonly\b|\bReadonly/.test(type) || /\bas const\b|^Object\.freeze\b/.test(initial);
    const isState = collection.test(initial)
      ? !isReadonly
      : /^new /.test(initial) && !isReadonly && !inert.test(initial);
    if (!isState) continue;
    const words = `module state \`${match[1]}\`: type it readonly if it is a table, else let the broker own it`;
    problems.push({ path: source.path, line: lineAt(source.code, match.index), words });
  }
  return problems;
}

/** Libraries that are loaded by their first use and kept: of the process, not of a broker. */
const lazyLibraries = [
  'protocol/batch/compression/zstd-tolerant.ts',
  'protocol/batch/compression/block-codecs.ts',
  'protocol/batch/borrowed-records.ts',
  'protocol/batch/crc32c.ts',
];

const target = (name: string): string => `(?<![.\\w#])${name}(?:!?\\.\\w+|!?\\[[^\\]\\n]*\\])+`;
const assignment = '!?\\s*(?:(?:[-+*/|&^]|\\?\\?|<<|>>)?=(?![=>])|\\+\\+|--)';
const mutator = '\\.(?:set|add|push|delete|clear|splice|unshift|pop|shift)\\(';

/** Changes to what a module-level constant holds. */
export function checkModuleMutations(source: Source): readonly Problem[] {
  if (!isWithin(source.path, product) || isWithin(source.path, [...lazyLibraries, page])) return [];
  const problems: Problem[] = [];
  for (const [, name] of source.code.matchAll(
    /^(?:export )?const (\w+)\b[^=]*= (?!new \w+Array\b|Buffer\.)/gm,
  )) {
    const change = new RegExp(
      `${target(name!)}${assignment}|(?<![.\\w#])${name}(?:!?\\[[^\\]\\n]*\\])*!?${mutator}`,
      'g',
    );
    for (const match of source.code.matchAll(change)) {
      const words = `module state: \`${match[0]}\` changes what every broker of the process shares`;
      problems.push({ path: source.path, line: lineAt(source.code, match.index), words });
    }
  }
  return problems;
}

/** End of the statement that runs at `start`: its `;` outside any bracket. */
function statementEnd(code: string, start: number): number {
  let depth = 0;
  for (let at = start; at < code.length; at += 1) {
    if ('([{'.includes(code[at]!)) depth += 1;
    else if (')]}'.includes(code[at]!)) depth -= 1;
    else if (code[at] === ';' && depth === 0) return at;
  }
  return code.length;
}

/** Numbers of lists that are not in this repository, and pages that are not either. */
const codes =
  /\b(?:behaviours?|traps?|invariants?|house rules?) \(?[A-Z]?\d+\b|\((?:[TDI]\d{1,2}(?:, )?)+\)/i;
const pages = /\b(?:house|protocol|decisions|raft-and-durability|layout|users|anchors)\.md\b/;
const noOne = /\b(?:somebody|someone|nobody|everybody|whoever)\b/i;

/** Words that a newcomer cannot look up. Comments and texts of any file of code. */
export function checkReferences(source: Source): readonly Problem[] {
  const problems: Problem[] = [];
  source.text.split('\n').forEach((text, index) => {
    const found = codes.exec(text) ?? pages.exec(text);
    const words = `\`${found?.[0]}\` leads nowhere: say it in words, or name the KIP, paper or page`;
    if (found !== null) problems.push({ path: source.path, line: index + 1, words });
  });
  for (const { line, text } of source.comments) {
    const found = noOne.exec(text);
    const words = `\`${found?.[0]}\`: name the client, replica, caller or operator that it is`;
    if (found !== null)
      problems.push({ path: source.path, line: line + lineAt(text, found.index) - 1, words });
  }
  return problems;
}

/** Words in comments that promise work without saying where it is kept, or silence a tool. */
export function checkComments(source: Source): readonly Problem[] {
  const problems: Problem[] = [];
  for (const { line, text } of source.comments) {
    const report = (words: string) => problems.push({ path: source.path, line, words });
    if (/\bTODO\b(?! ?\((?:issue )?#?\d+\))/.test(text)) report('a TODO names its issue: TODO(issue 12)');
    if (/\b(?:FIXME|XXX|HACK)\b/.test(text)) report('finish it, or file it as an issue');
    if (/@ts-(?:ignore|nocheck|expect-error)|biome-ignore|eslint-disable/.test(text))
      report('tools are not silenced here');
  }
  return problems;
}

// Split, so that this file does not contain what it looks for.
const machinePath = new RegExp(
  `(?:^|[\\s"'\`(=])/(?:${['work', 'farm', 'root', 'home', 'Users'].join('|')})/[\\w.]`,
);
const registryHost = new RegExp(
  ['registry\\.npmjs', 'files\\.pythonhosted', 'proxy\\.golang', 'repo1?\\.maven', 'deb\\.debian'].join('|'),
);

/** Any text file of the project. */
export function checkWords(path: string, text: string): readonly Problem[] {
  const problems: Problem[] = [];
  text.split('\n').forEach((message, index) => {
    if (machinePath.test(message)) problems.push({ path, line: index + 1, words: 'a path of one machine' });
    if (registryHost.test(message))
      problems.push({ path, line: index + 1, words: 'the host of a package registry' });
  });
  return problems;
}

/** A folder named `shared` above the current one, written as a path or as the arguments of `join`. */
const outsideFolder = /\.\.(?:[/\\]+|['"],\s*['"])shared(?![\w-]|\.\w)/g;

/** A clone must work with nothing beside it. */
export function checkOutsideFolder(path: string, text: string): readonly Problem[] {
  return [...text.matchAll(outsideFolder)].map((match) => ({
    path,
    line: lineAt(text, match.index),
    words: 'refers to a folder outside the repository: move what is needed in, or generate it',
  }));
}

/** `kafka-storage`: generates cluster ids and formats data directories. */

import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { FILE_MODE } from '../../base/file-modes';
import { saltPassword } from '../../client/admin/passwords';
import { randomOctets } from '../../client/random';
import { firstUserText, parseFirstUser } from '../../config/first-users';
import { parseProperties } from '../../config/properties';
import { defaultDirectory, misreadDirectory } from '../../data-dir/default-directory';
import { featureLookupParts, LATEST_VERSION } from './admin/feature-levels';
import { featureSettings, quorumSettings } from './format-settings';
import { JavaError, TerseError, traceText } from './java/errors';
import { readSettings, type Settings } from './shell/connect';
import { flag, type ParsedOptions, text } from './shell/options';
import type { ToolOfParts } from './shell/subcommands';
import type { Terminal } from './shell/terminal';

const config = {
  config: text('file', 'REQUIRED: the properties file of the broker'),
  c: text('file', '', { means: 'config' }),
} as const;

export const storageTool: ToolOfParts = {
  about: 'The Kafka storage tool.',
  parts: {
    info: {
      about: 'Show which cluster and node the log directories belong to',
      options: config,
      required: ['config'],
      run: (options, terminal) => withSettings(options, terminal, info),
    },
    format: {
      about: 'Format the log directories for a cluster. Without it, the first start generates an id',
      options: {
        ...config,
        'cluster-id': text('id', 'REQUIRED: the id of the cluster'),
        t: text('id', '', { means: 'cluster-id' }),
        'ignore-formatted': flag('Skip directories that are already formatted'),
        g: flag('', { means: 'ignore-formatted' }),
        'release-version': text('version', 'Start with the feature levels of this Kafka release'),
        r: text('version', '', { means: 'release-version' }),
        feature: text('name=level', 'Start with this level of a feature; may be repeated'),
        f: text('name=level', '', { means: 'feature' }),
        standalone: flag('This controller founds the cluster as its only voter'),
        s: flag('', { means: 'standalone' }),
        'no-initial-controllers': flag('This controller joins a cluster, and never founds one'),
        N: flag('', { means: 'no-initial-controllers' }),
        'initial-controllers': text('id@host:port:directory', 'The voters that found the cluster together'),
        I: text('id@host:port:directory', '', { means: 'initial-controllers' }),
        'add-scram': text(
          'SCRAM-SHA-512=[name=alice,password=SECRET]',
          'An initial user of the cluster; may be repeated',
        ),
        S: text('credential', '', { means: 'add-scram' }),
      },
      required: ['config', 'cluster-id'],
      run: (options, terminal) => withSettings(options, terminal, format),
    },
    ...featureLookupParts,
    'random-uuid': {
      about: 'Print a new cluster id',
      options: {},
      required: [],
      run: async (_, terminal) => {
        await terminal.print(`${randomId()}\n`);
        return 0;
      },
    },
  },
};

/** An id that begins with a dash would be taken for an option. */
function randomId(): string {
  for (;;) {
    const id = randomOctets(16).toString('base64url');
    if (!id.startsWith('-')) return id;
  }
}

type Work = (settings: Settings, given: ParsedOptions, terminal: Terminal) => Promise<number>;

async function withSettings(options: ParsedOptions, terminal: Terminal, work: Work): Promise<number> {
  try {
    return await work(await readSettings(options.text('config')), options, terminal);
  } catch (error) {
    terminal.tell(error instanceof TerseError ? `${error.message}\n` : traceText(error));
    return 1;
  }
}

/** The file from which the broker reads the formatted cluster id at startup. */
const META = 'meta.properties';
/** The initial users of a new cluster, also read at startup. */
const USERS = 'initial.scram.users';
/** Exists once a broker has used the directory and given it its own id. */
const IDENTITY = 'identity';

const dataDirectoriesOf = (settings: Settings): readonly string[] =>
  (settings.get('log.dirs') ?? settings.get('log.dir') ?? defaultDirectory())
    .split(',')
    .map((directory) => directory.trim())
    .filter((directory) => directory !== '');

const directoriesOf = (settings: Settings): readonly string[] =>
  [...new Set([...dataDirectoriesOf(settings), metadataDirectoryOf(settings)])].sort();

const metadataDirectoryOf = (settings: Settings): string =>
  settings.get('metadata.log.dir') ?? dataDirectoriesOf(settings)[0]!;

const isFormatted = (directory: string): boolean =>
  [META, IDENTITY].some((name) => existsSync(join(directory, name)));

async function format(settings: Settings, options: ParsedOptions, terminal: Terminal): Promise<number> {
  const nodeId = settings.get('node.id') ?? settings.get('broker.id');
  if (nodeId === undefined)
    throw new JavaError(
      'org.apache.kafka.common.config.ConfigException',
      'Missing required configuration "node.id" which has no default value.',
    );
  const key = settings.has('log.dirs') ? 'log.dirs' : 'log.dir';
  const misread = misreadDirectory(key, settings.get(key) ?? '');
  if (misread !== null) throw new TerseError(misread);
  const directories = directoriesOf(settings);
  const taken = directories.filter(isFormatted);
  if (taken.length > 0 && !options.has('ignore-formatted')) {
    terminal.tell(
      `Log directory ${taken[0]} is already formatted. Use --ignore-formatted to ignore this directory and format the others.\n`,
    );
    return 1;
  }
  if (taken.length === directories.length) {
    await terminal.print('All of the log directories are already formatted.\n');
    return 0;
  }
  const users = await usersText(options.texts('add-scram'));
  const warn = (message: string): void => terminal.tell(`Warning: ${message}\n`);
  const initial = [...featureSettings(options, warn), ...quorumSettings(options, settings, warn)];
  const isVoter = options.has('standalone') || options.has('initial-controllers');
  const metadataKind = isVoter ? 'dynamic metadata voter' : 'metadata';
  for (const directory of directories.filter((one) => !taken.includes(one))) {
    const lines = [
      `node.id=${nodeId}`,
      `directory.id=${randomId()}`,
      'version=1',
      `cluster.id=${options.text('cluster-id')}`,
      ...initial,
      ...(users === '' ? [] : [`${USERS}=${users.replaceAll('\\', '\\\\')}`]),
    ];
    mkdirSync(directory, { recursive: true });
    const access = users === '' ? {} : { mode: FILE_MODE };
    // After a power cut, an empty file would count as formatted.
    writeFileSync(join(directory, META), `${lines.join('\n')}\n`, { ...access, flush: true });
    const kind = directory === metadataDirectoryOf(settings) ? metadataKind : 'data';
    await terminal.print(
      `Formatting ${kind} directory ${directory} with metadata.version ${LATEST_VERSION}.\n`,
    );
  }
  return 0;
}

/** Serializes the users without their plaintext passwords. */
async function usersText(args: readonly string[]): Promise<string> {
  const users = args.map(async (word) => {
    const user = parseFirstUser(word);
    const { mechanism, password } = user;
    if (typeof password !== 'string') return firstUserText(user);
    const { iterations, salt, saltedPassword } = await saltPassword(
      mechanism,
      password,
      user.iterations ?? undefined,
      user.salt ?? undefined,
    );
    return firstUserText({ ...user, iterations, salt, password: saltedPassword });
  });
  return (await Promise.all(users)).join(';');
}

async function info(settings: Settings, _: ParsedOptions, terminal: Terminal): Promise<number> {
  const directories = directoriesOf(settings);
  const found = directories.filter((directory) => existsSync(directory));
  const problems = directories
    .filter((directory) => !found.includes(directory))
    .map((directory) => `${directory} does not exist`);
  const formatted = found.filter((directory) => existsSync(join(directory, META)));
  problems.push(
    ...found.filter((one) => !isFormatted(one)).map((directory) => `${directory} is not formatted.`),
  );
  const parts: string[] = [];
  const list = (head: string, lines: readonly string[]): void => {
    if (lines.length > 0) parts.push(`${head}:\n${lines.map((line) => `  ${line}\n`).join('')}`);
  };
  list(found.length === 1 ? 'Found log directory' : 'Found log directories', found);
  const [first] = formatted;
  if (first !== undefined) {
    const all = parseProperties(readFileSync(join(first, META), 'utf8'));
    const values = [...all].filter(([key]) => !key.startsWith('initial.')).sort();
    parts.push(`Found metadata: {${values.map(([key, value]) => `${key}=${value}`).join(', ')}}\n`);
  }
  list(problems.length === 1 ? 'Found problem' : 'Found problems', problems);
  await terminal.print(`${parts.join('\n')}\n`);
  return problems.length === 0 ? 0 : 1;
}

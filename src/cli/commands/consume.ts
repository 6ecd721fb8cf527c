/** `pyralog consume TOPIC...`: prints records, with a group or without one. */
import type { Argv } from 'yargs';
import { POINT_HELP } from '../../client/admin/points';
import type { ReadRecord } from '../../client/consume/reader';
import { recordJson } from '../../client/consume/record-lines';
import type { RegistrySchemas } from '../../client/registry/registry-schemas';
import { isRegistrySetting } from '../../client/registry/registry-settings';
import type { JsonStyle } from '../../schema/format';
import { printable } from '../../text/printable';
import { parseTime } from '../../text/time';
import { consumeRecords, Ending } from './consume-records';
import { printTable } from './consume-table';
import { type OnUndecodable, RecordDecoder } from './decode-records';
import { dryRunOption, tellDryRun } from './dry-run';
import { ArgumentError, tell, write } from './output';
import { parsePoint } from './points';
import { FORMAT_HELP, recordFormat } from './record-format';
import { namesRegistry, type RegistryArguments, withRegistry, withRegistryOptions } from './registry-options';
import { inSession, type Session, type SessionArguments, withSessionOptions } from './session';

interface ConsumeArguments extends SessionArguments, RegistryArguments {
  readonly decode: boolean | undefined;
  readonly jsonStyle: JsonStyle | undefined;
  readonly topic: readonly string[];
  readonly offset: string;
  readonly fromBeginning: boolean;
  readonly num: number | undefined;
  readonly partitions: string | undefined;
  readonly exitAtEnd: boolean;
  readonly group: string | undefined;
  readonly dryRun: boolean | undefined;
  readonly table: boolean | undefined;
  readonly at: string | undefined;
  readonly format: string;
  readonly isolation: 'read_committed' | 'read_uncommitted';
}

const DEFAULT_FORMAT = '%v\\n';
const UNDECODABLE_WARNINGS_MAX = 10;

export function consumeCommand(command: Argv): Argv {
  return withRegistryOptions(withSessionOptions(command))
    .usage('$0 consume <topic...>')
    .positional('topic', { type: 'string', array: true, demandOption: true, describe: 'Topics' })
    .option('offset', {
      alias: 'o',
      type: 'string',
      default: 'start',
      describe: `Start position (with --group, only if there is no committed offset): ${POINT_HELP}`,
    })
    .option('from-beginning', { type: 'boolean', default: false, describe: 'Same as --offset start' })
    .option('num', { alias: ['n', 'max-messages'], type: 'number', describe: 'Exit after this many records' })
    .option('exit-at-end', {
      alias: 'e',
      type: 'boolean',
      default: false,
      describe: 'Exit at the current end of the topics instead of waiting for more records',
    })
    .option('partitions', {
      alias: ['p', 'partition'],
      type: 'string',
      describe: 'Only these partitions, for example 0,2,5-7',
    })
    .option('group', { alias: 'g', type: 'string', describe: 'Join this consumer group and commit offsets' })
    .option('dry-run', {
      ...dryRunOption,
      describe: 'Read from the offsets of --group without joining or committing',
    })
    .conflicts('group', 'partitions')
    .option('table', {
      type: 'boolean',
      describe: 'Print the current rows of a change topic as JSON, and exit',
    })
    .option('at', {
      type: 'string',
      describe: 'With --table, the rows at this time, such as @-15m or an ISO time',
    })
    .option('format', { alias: 'f', type: 'string', default: DEFAULT_FORMAT, describe: FORMAT_HELP })
    .option('decode', {
      type: 'boolean',
      describe: 'Print keys and values that name a schema as JSON; --no-decode turns that off',
      defaultDescription: 'if a registry is named',
    })
    .option('json-style', {
      choices: ['readable', 'wire'] as const,
      describe: "Decode with plain unions and logical types as text, or to the format's own JSON encoding",
      defaultDescription: 'readable',
    })
    .option('isolation', {
      alias: 'isolation-level',
      choices: ['read_committed', 'read_uncommitted'] as const,
      default: 'read_committed' as const,
      describe: 'Isolation level: whether to show records of open and aborted transactions',
    }) as Argv;
}

export function runConsume(argv: ConsumeArguments): Promise<void> {
  // A topic that is named twice is printed once.
  const topic = [...new Set(argv.topic)];
  const decodes = argv.decode ?? (namesRegistry(argv) || argv.jsonStyle !== undefined);
  if (!decodes) return inSession(argv, (session) => consume(session, { ...argv, topic }, null));
  const work = (session: Session) =>
    withRegistry(argv, (schemas) => consume(session, { ...argv, topic }, schemas));
  return inSession(argv, work, isRegistrySetting);
}

/** Only a value makes the command fail: a key that is a binary number can look like a schema id. */
function reportUndecodable(): OnUndecodable {
  const counts = { key: 0, value: 0 };
  return (side, message) => {
    if (side === 'value') process.exitCode = 1;
    if (++counts[side] <= UNDECODABLE_WARNINGS_MAX) tell(`pyralog: ${printable(message)}\n`);
    if (counts[side] === UNDECODABLE_WARNINGS_MAX)
      tell(`pyralog: further ${side}s are printed undecoded without a message\n`);
  };
}

async function consume(
  session: Session,
  argv: ConsumeArguments,
  schemas: RegistrySchemas | null,
): Promise<void> {
  const point = parsePoint('--offset', argv.fromBeginning ? 'start' : argv.offset, Date.now());
  const format = recordFormat(argv.format, process.stdout.isTTY === true);
  const print = (record: ReadRecord): Buffer | string => (argv.json ? recordJson(record) : format(record));
  if (argv.num !== undefined && !(Number.isInteger(argv.num) && argv.num >= 0))
    throw new ArgumentError(`--num ${argv.num}: expected a number of at least 0`);
  if (argv.at !== undefined && !argv.table)
    throw new ArgumentError('--at needs --table. To read records from a time, use --offset @TIME');
  const ending = new Ending(argv.num);
  const { exitAtEnd: endsAtEnd, group = null, isolation, partitions, topic: topics } = argv;
  const what = { topics, partitions, point, endsAtEnd, isolation, group, isDryRun: argv.dryRun === true };
  const decoder = schemas && new RecordDecoder(schemas, argv.jsonStyle ?? 'readable', reportUndecodable());
  const show = async (records: readonly ReadRecord[]): Promise<boolean> => {
    if (decoder === null) return printAll(records, print);
    const decoded: ReadRecord[] = [];
    for (const record of records) decoded.push(await decoder.decode(record));
    return printAll(decoded, print);
  };
  try {
    if (argv.table) await printTable(session.cluster, topics[0]!, tableTimeOf(argv), decoder, ending);
    else await consumeRecords(session.cluster, what, show, ending);
    // A signal is the regular end only of a consumer that has no other.
    if (endsAtEnd || argv.num !== undefined) process.exitCode ||= ending.signalCode;
    if (what.isDryRun) tellDryRun();
  } finally {
    ending.close();
    session.cluster.destroy();
  }
}

/** null: now. @throws ArgumentError  also for options that a table would ignore */
function tableTimeOf(argv: ConsumeArguments): number | null {
  const { at, format, isolation, offset, topic } = argv;
  if (topic.length > 1) throw new ArgumentError('--table takes one topic');
  const isSet = [argv.group, argv.partitions, argv.jsonStyle].some((value) => value !== undefined);
  if (isSet || offset !== 'start' || format !== DEFAULT_FORMAT || isolation !== 'read_committed')
    throw new ArgumentError(
      '--table reads all committed records and prints JSON: leave out --offset, --partitions, --group, --isolation, --format and --json-style',
    );
  if (at === undefined) return null;
  const timeMs = parseTime(at.replace(/^@/, ''), Date.now());
  if (typeof timeMs !== 'number')
    throw new ArgumentError(`--at ${at}: expected a time, but ${timeMs.problem}`);
  return timeMs;
}

/** false: the output was closed after only some of the records. */
async function printAll(
  records: readonly ReadRecord[],
  print: (record: ReadRecord) => Buffer | string,
): Promise<boolean> {
  if (records.length === 0) return true;
  return write(
    Buffer.concat(
      records.map((record) => {
        const text = print(record);
        return typeof text === 'string' ? Buffer.from(text) : text;
      }),
    ),
  );
}

/** `pyralog consume TOPIC...`: prints records, with a group or without one. */
import type { Argv } from 'yargs';
import type { ReadRecord } from '../../client/reader';
import { consumeRecords, Ending } from './consume-records';
import { ArgumentError, write } from './output';
import { POINT_HELP, parsePoint } from './points';
import { FORMAT_HELP, recordFormat, recordJson } from './record-format';
import { inSession, type Session, type SessionArguments, withSessionOptions } from './session';

interface ConsumeArguments extends SessionArguments {
  readonly topic: readonly string[];
  readonly offset: string;
  readonly fromBeginning: boolean;
  readonly num: number | undefined;
  readonly partitions: string | undefined;
  readonly exitAtEnd: boolean;
  readonly group: string | undefined;
  readonly format: string;
  readonly isolation: 'read_committed' | 'read_uncommitted';
}

export function consumeCommand(command: Argv): Argv {
  return withSessionOptions(command)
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
    .conflicts('group', 'partitions')
    .option('format', { alias: 'f', type: 'string', default: '%v\\n', describe: FORMAT_HELP })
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
  return inSession(argv, (session) => consume(session, { ...argv, topic }));
}

async function consume(session: Session, argv: ConsumeArguments): Promise<void> {
  const point = parsePoint('--offset', argv.fromBeginning ? 'start' : argv.offset, Date.now());
  const format = recordFormat(argv.format, process.stdout.isTTY === true);
  const print = (record: ReadRecord): Buffer | string => (argv.json ? recordJson(record) : format(record));
  if (argv.num !== undefined && !(Number.isInteger(argv.num) && argv.num >= 0))
    throw new ArgumentError(`--num ${argv.num}: expected a number of at least 0`);
  const ending = new Ending(argv.num);
  const { exitAtEnd: endsAtEnd, group = null, isolation, partitions, topic: topics } = argv;
  const what = { topics, partitions, point, endsAtEnd, isolation, group };
  try {
    await consumeRecords(session.cluster, what, (records) => printAll(records, print), ending);
  } finally {
    ending.close();
  }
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

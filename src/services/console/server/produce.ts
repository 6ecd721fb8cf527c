/** Writes records that the user has typed or uploaded. */
import { ErrorCode } from '../../../../protocol';
import { buildBatch, CompressionCode } from '../../../../protocol/batch';
import { ResponseError } from '../../../client/errors';
import { type Doubt, doubtText, positionsOf, UndecidableError } from '../../../client/produce/doubts';
import { byKeyText, type CopiedRecord, PLACEMENTS, recordPlacer } from '../../../client/produce/placement';
import { type ProducedRecord, Producer, type Written } from '../../../client/produce/producer';
import { dataSizeOf } from '../../../client/produce/record-json';
import { Upload, type UploadOutcome } from '../../../client/produce/upload';
import { Operation, Resource } from '../../../security/authorizer/actions';
import { bytesJson } from '../../../text/bytes-json';
import { counted } from '../../../text/counted';
import { Ranges } from '../../../text/ranges';
import type { ProduceResult, Questions, Rest, WritePlan } from './api';
import { type Context, connectionOptions } from './context';
import { ConsoleError, failUnchanged, invalid } from './errors';
import { expiredAmong, keepForEver } from './expired-records';
import type { Input } from './input';
import { topicIdOf } from './ranges';
import { shownCommand, shownProgram } from './shown-commands';
import { choicesAfter, planIn, type Remainder, remainderIn, resume } from './write-rest';
import { typedRecord, uploadedRecords } from './written-records';

const COMMAND_LENGTH_MAX = 10_000;
const LISTED_MAX = 1_000;
/** Records without a key go to one partition for each list of this length. */
const LIST_LENGTH = 1_000;

/** A record that is too long for a command line is taken from a file, as an upload is. */
function produceCommand(
  topic: string,
  typed: ProducedRecord | null,
  options: readonly string[],
  context: Context,
): string {
  const command = shownCommand('produce', [topic], ['--json', ...options, ...connectionOptions(context)]);
  if (typed === null || dataSizeOf(typed) > COMMAND_LENGTH_MAX) return `${command} < FILE`;
  const line = JSON.stringify({
    partition: typed.partition ?? undefined,
    ...bytesJson('key', typed.key ?? null),
    ...bytesJson('value', typed.value ?? null),
    headers: typed.headers?.length
      ? typed.headers.map(({ key, value }) => ({ name: key, ...bytesJson('value', value) }))
      : undefined,
  });
  return line.length > COMMAND_LENGTH_MAX
    ? `${command} < FILE`
    : `${shownProgram('printf', '%s', line)} | ${command}`;
}

/** Empty if the record is not too large. */
async function sizeRemedy(record: ProducedRecord, producer: Producer, context: Context): Promise<string> {
  const [{ batchSizeBytesMax, topic }, { length }] = [
    await producer.limits(),
    buildBatch({ records: [record] }),
  ];
  const options = ['--set', `max.message.bytes=${length}`, ...connectionOptions(context)];
  return length > batchSizeBytesMax
    ? ` To raise the limit: ${shownCommand('topic alter', [topic], options)}`
    : '';
}

/** @throws ConsoleError  for the first record that the topic would reject. */
async function checkRecords(
  records: readonly CopiedRecord[],
  isUpload: boolean,
  producer: Producer,
  context: Context,
): Promise<void> {
  const refusalOf = await producer.recordCheck();
  for (const [at, record] of records.entries()) {
    const refusal = refusalOf(record);
    if (refusal !== null) {
      const remedy = await sizeRemedy(record, producer, context);
      throw invalid(`${isUpload ? `line ${record.line}: ` : ''}${refusal}. Nothing is written.${remedy}`);
    }
    if (at % LIST_LENGTH === 0 && context.isSliceOver()) await context.pause();
  }
}

/** Where `pyralog produce` would warn, the console asks first. */
async function placed(
  input: Input,
  records: readonly CopiedRecord[],
  partitionCount: number,
  context: Context,
) {
  const topic = input.name('topic');
  const found: { note?: string; misplaced?: NonNullable<Questions['misplaced']> } = {};
  // The same partitions suggest that the producers have another partitioner than Java's, as librdkafka has.
  const hasSameCount =
    records.reduce((max, { partition }) => Math.max(max, partition ?? 0), 0) === partitionCount - 1;
  const place = recordPlacer(context.cluster, {
    topic,
    partitionCount,
    partitionBy: input.has('partitionBy') ? input.choice('partitionBy', PLACEMENTS) : undefined,
    onByKey: (source) => {
      found.note = `${byKeyText(source, topic)}.`;
    },
    onMisplaced: ({ line, partition }, partitionOfKey) => {
      found.misplaced = {
        line,
        partition: partition!,
        partitionOfKey,
        advice: hasSameCount ? 'input' : 'key',
      };
    },
  });
  const lists: (readonly CopiedRecord[])[] = [];
  for (let at = 0; at < records.length; at += LIST_LENGTH) {
    lists.push(await place(records.slice(at, at + LIST_LENGTH)));
    if (context.isSliceOver()) await context.pause();
  }
  return { ...found, lists };
}

/** Everything that can be known before the first record is sent. */
async function prepare(input: Input, context: Context) {
  const [topic, isUpload] = [input.name('topic'), input.has('lines')];
  if (!context.permissions.may(Operation.write, Resource.topic, topic))
    throw new ConsoleError('forbidden', `${context.principal} has no Write permission on topic ${topic}`);
  const uploaded = isUpload ? await uploadedRecords(Buffer.from(input.text('lines')), topic, context) : null;
  const all = uploaded?.records ?? [{ ...(await typedRecord(input, topic, context)), line: 1, position: 1 }];
  const remainder = remainderIn(input, all.length, context);
  const only = remainder?.notWritten.union(positionsOf(remainder.doubts));
  const records = all.filter(({ position }) => only?.has(position) ?? true);
  const plan = planIn(input, remainder?.notWritten ?? Ranges.between(1, all.length));
  const producer = new Producer(context.cluster, {
    topic,
    acks: -1,
    compression: CompressionCode.none,
    partition: null,
    allowAutoTopicCreation: false,
    ...(plan[0] && { identity: { producerId: plan[0].producerId, sequences: new Map() } }),
  });
  await producer.start();
  if (!isUpload && (all[0]!.partition ?? 0) >= producer.partitionCount)
    throw invalid(`Topic ${topic} has no partition ${all[0]!.partition}`);
  await checkRecords(records, isUpload, producer, context);
  const { lists, misplaced, note } = await placed(input, records, producer.partitionCount, context);
  const expired = isUpload ? await expiredAmong(records, topic, context) : null;
  const oldRecords = input.has('oldRecords') ? input.choice('oldRecords', ['keep', 'expire']) : null;
  const questions: Questions = {
    ...(expired && oldRecords === null && { expired }),
    ...(misplaced && { misplaced }),
    ...(uploaded?.losesSchema && !input.flag('mayLoseSchema') && { losesSchema: true }),
  };
  return {
    topic,
    typed: isUpload ? null : all[0]!,
    lists,
    note,
    plan,
    producer,
    remainder,
    keepsOld: expired !== null && oldRecords === 'keep',
    questions: Object.keys(questions).length > 0 ? { questions } : null,
    restOf: ({ doubts, notWritten }: Remainder): Rest => ({
      topicId: topicIdOf(context, topic),
      total: all.length,
      notWritten: `${notWritten}`,
      doubts: doubts.map(doubtText),
    }),
  };
}

const failUnwritten = (error: unknown): never => failUnchanged(error, 'Nothing is written.');

/** Gives each record its producer, partition and sequence, as if it were in doubt already. */
export async function planWrite(input: Input, context: Context): Promise<WritePlan> {
  const { lists, producer, questions, remainder, restOf } = await prepare(input, context).catch(
    failUnwritten,
  );
  const byPartition = new Map<number, Ranges[]>();
  for (const list of lists) {
    const fresh = list.filter(({ position }) => remainder?.notWritten.has(position) ?? true);
    for (const [partition, records] of await producer.place(fresh).catch(failUnwritten))
      byPartition.getOrInsert(partition, []).push(Ranges.of(records.map(({ position }) => position)));
    if (context.isSliceOver()) await context.pause();
  }
  const ends = await producer.endOffsets([...byPartition.keys()]);
  const plan = [...byPartition].map(
    ([partition, parts]): Doubt => ({
      topicMark: producer.topicMark,
      producerId: producer.producerId,
      partition,
      sequence: 0,
      offset: ends.get(partition) ?? 0,
      positions: Ranges.unionOf(parts),
    }),
  );
  const doubts = [...(remainder?.doubts ?? []), ...plan];
  return { ...questions, plan: plan.map(doubtText), rest: restOf({ notWritten: Ranges.NONE, doubts }) };
}

async function write(
  upload: Upload,
  lists: readonly (readonly CopiedRecord[])[],
  plan: readonly Doubt[],
  context: Context,
): Promise<UploadOutcome> {
  const partitions = new Map<number, number>();
  for (const { partition, positions } of plan)
    for (const [first, last] of positions.pairs)
      for (let position = first; position <= last; position++) partitions.set(position, partition);
  for (const list of lists) {
    await upload.add(
      list.map((one) => ({ ...one, partition: partitions.get(one.position) ?? one.partition ?? null })),
    );
    if (context.isSliceOver()) await context.pause().catch((error: Error) => upload.fail(error));
  }
  return upload.settled();
}

/** One record is written or fails. An upload that has begun always returns, with the outcome of each record. */
export async function produce(input: Input, context: Context): Promise<ProduceResult> {
  const prepared = await prepare(input, context).catch(failUnwritten);
  const { lists, note, producer, questions, remainder, topic, typed } = prepared;
  const { doubts = [], notWritten = Ranges.NONE } = remainder ?? {};
  const options = [
    input.has('partitionBy') ? ['--partition-by', input.name('partitionBy')] : [],
    input.fields.oldRecords === 'expire' ? ['--no-keep-old'] : [],
    notWritten.isEmpty ? [] : ['--only', `${notWritten}`],
    doubts.length === 0 ? [] : ['--settle', doubts.map(doubtText).join('/')],
  ];
  const addresses: ProduceResult['records'] = [];
  const result = {
    command: produceCommand(topic, typed, options.flat(), context),
    count: 0,
    records: addresses,
  };
  if (questions !== null) return { ...result, ...questions };
  const onWritten = ({ baseOffset, count, partition }: Written): void => {
    for (let at = 0; at < count && addresses.length < LISTED_MAX; at++)
      addresses.push({ topic, partition, offset: baseOffset + at });
  };
  const upload = new Upload(
    producer,
    { onWritten },
    prepared.plan.map(({ offset, partition }) => [partition, offset]),
  );
  try {
    await resume(upload, topic, doubts, context);
  } catch (error) {
    if (!(error instanceof UndecidableError)) return failUnwritten(error);
    return { ...result, undecidable: choicesAfter(error, notWritten, prepared.restOf) };
  }
  const { writtenCount: foundCount } = await upload.settled();
  const kept = prepared.keepsOld ? await keepForEver(topic, context) : null;
  const outcome = await write(upload, lists, prepared.plan, context);
  const { failure, unknown, writtenCount: count } = outcome;
  const doubt = unknown.isEmpty ? '' : `, and perhaps ${unknown.count} more,`;
  const isUnwritten = count === foundCount && unknown.isEmpty;
  if (!isUnwritten)
    context.changed(`write ${counted(count - foundCount, 'record')}${doubt} to topic ${topic}`, { topic });
  const restCount = outcome.notWritten.count + unknown.count;
  if (restCount === 0)
    return {
      ...result,
      count,
      ...(kept && { command: `${kept.command} && ${result.command}` }),
      ...(note && { note }),
    };
  const { error, line } = failure!;
  if (typed !== null) {
    if (unknown.isEmpty) failUnwritten(error);
    throw new ConsoleError('unavailable', error.message);
  }
  const stays = kept !== null && !(count === 0 && isUnwritten && (await kept.maybeUndo()));
  const message = `${line === null ? '' : `Line ${line}: `}${error.message}${stays ? '. The topic now has retention.ms=-1.' : ''}`;
  // A browser may repeat a request by itself. The first one has then used the plan's sequences, and only the log shows how far.
  const isRepeated =
    prepared.plan.length > 0 &&
    error instanceof ResponseError &&
    error.errorCode === ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER;
  const rest = isRepeated ? { notWritten: Ranges.NONE, doubts: [...doubts, ...prepared.plan] } : outcome;
  return { ...result, count, failure: { message, rest: prepared.restOf(rest), restCount } };
}

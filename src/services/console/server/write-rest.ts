/** What a failed write has left: reads it from a request, and looks for its doubtful records in the log. */
import { findStored } from '../../../client/consume/find-stored';
import { type Doubt, parseDoubt, type UndecidableError } from '../../../client/produce/doubts';
import type { Upload } from '../../../client/produce/upload';
import { Operation } from '../../../security/authorizer/actions';
import { brokerCaller } from '../../../security/principal';
import { CONSOLE_CLIENT_ID } from '../../../telemetry/reports';
import { counted } from '../../../text/counted';
import { Ranges } from '../../../text/ranges';
import { clientFor } from '../../admin/client';
import type { Rest, Undecidable } from './api';
import { type Context, seesTopic } from './context';
import { invalid } from './errors';
import { Input } from './input';
import { topicIdOf } from './ranges';

export interface Remainder {
  readonly notWritten: Ranges;
  readonly doubts: readonly Doubt[];
}

function doubtsIn(input: Input, field: string): Doubt[] {
  return input
    .list(field, (value) => typeof value === 'string')
    .map((text) => {
      const doubt = parseDoubt(text);
      if (doubt === null) throw invalid(`${field}: expected values from an earlier response`);
      return doubt;
    });
}

/** Whether each number of `whole`, and no other, is in exactly one part. */
const divide = (parts: readonly Ranges[], whole: Ranges): boolean =>
  parts.reduce((sum, { count }) => sum + count, 0) === whole.count &&
  whole.without(Ranges.unionOf(parts)).isEmpty;

/** Empty if the request has none. @param fresh  The records that are not in doubt. */
export function planIn(request: Input, fresh: Ranges): Doubt[] {
  const plan = doubtsIn(request, 'plan');
  if (
    plan.length > 0 &&
    !divide(
      plan.map(({ positions }) => positions),
      fresh,
    )
  )
    throw invalid('plan: expected the plan for these records');
  return plan;
}

/** null for a first attempt. @param total  The number of records in the request. */
export function remainderIn(request: Input, total: number, context: Context): Remainder | null {
  if (!request.has('rest')) return null;
  const [rest, topic] = [new Input(request.fields.rest, 'rest'), request.name('topic')];
  if (rest.text('topicId') !== topicIdOf(context, topic))
    throw invalid(
      `Topic ${topic} has been deleted since the last attempt, with the records that were written.`,
    );
  if (rest.integer('total') !== total)
    throw invalid(
      `The file now has ${counted(total, 'record')} instead of ${rest.fields.total}, so it is not known which of them are written. Correct a record without removing it.`,
    );
  const doubts = doubtsIn(rest, 'doubts');
  const notWritten = rest.text('notWritten') === '' ? Ranges.NONE : Ranges.parse(rest.text('notWritten'));
  const parts = [notWritten ?? Ranges.NONE, ...doubts.map(({ positions }) => positions)];
  const all = Ranges.unionOf(parts);
  if (
    notWritten === null ||
    all.isEmpty ||
    !all.without(Ranges.between(1, total)).isEmpty ||
    !divide(parts, all)
  )
    throw invalid('rest: expected the value from an earlier response');
  return { notWritten, doubts };
}

/** A user who may only write learns from the log nothing that the responses to Produce requests would not tell. */
export async function resume(
  upload: Upload,
  topic: string,
  doubts: readonly Doubt[],
  context: Context,
): Promise<void> {
  if (doubts.length === 0) return;
  const { broker, cluster, memory } = context;
  const own = seesTopic(context, topic, Operation.read)
    ? null
    : clientFor(broker, brokerCaller, { clientId: CONSOLE_CLIENT_ID, timeoutMs: cluster.timeoutMs });
  try {
    await memory.reserve('fetch', memory.fetchBytes);
    await upload.resume(doubts, (doubt) => findStored(own ?? cluster, topic, doubt, () => context.pause()));
  } finally {
    own?.destroy();
    memory.release('fetch');
  }
}

export function choicesAfter(
  { message, others: doubts, positions }: UndecidableError,
  notWritten: Ranges,
  restOf: (remainder: Remainder) => Rest,
): Undecidable {
  return {
    reason: message,
    count: positions.count,
    including: restOf({ notWritten: notWritten.union(positions), doubts }),
    excluding: notWritten.isEmpty && doubts.length === 0 ? null : restOf({ notWritten, doubts }),
  };
}

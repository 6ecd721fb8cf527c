// The conditions and boundaries of the console's routes. A transcript begins with `start NODES`, and has the commands
// of simulated-console.ts. A request may have these options: `[as: USER]`, `[later: MINUTES]` for the time of the
// request, and `[show: FIELDS]` for the fields to print. Cursors are followed, and `next` continues a live view.
import { join } from 'node:path';
import { inspect } from 'node:util';
import type { RecordRow } from '../../../../../src/services/console/server/api';
import { codeOf } from '../../../../../src/services/console/server/errors';
import { Input } from '../../../../../src/services/console/server/input';
import { calls, streams } from '../../../../../src/services/console/server/routes';
import { type Request, testRequests } from '../../support/transcripts';
import { SimulatedConsole } from './simulated-console';

/** They depend on the timing or the random numbers of the simulation. */
const VARYING =
  /^(status|memory|clusterId|topicId|documentation|timeline|atMs|startedAtMs|lastAtMs|throughput|scannedBytes|leaderEpoch|bytes)$/;
const PAGES_MAX = 20;

let simulated: SimulatedConsole;
let liveView: AsyncGenerator<unknown>;

const rowText = ({ change, kind, offset, partition, topic }: RecordRow): string =>
  [
    `${topic}-${partition}:${offset}`,
    kind === 'record' ? [] : (kind ?? []),
    change ? [change.comparedWith, ...change.fields.map(({ before }) => `${before}`)] : [],
  ]
    .flat()
    .join(' ');

function print(value: unknown, show?: string): string {
  if (typeof value === 'string') return value.trim() || '(keep-alive)';
  const json = JSON.stringify(value, (key, field) => {
    if (show !== undefined && !/^\d*$/.test(key) && !show.split(' ').includes(key)) return undefined;
    if (field === null) return null;
    if (VARYING.test(key)) return '…';
    if (key === 'records') return field.map(rowText);
    if (key === 'configs') return field.filter(({ isDefault }: { isDefault: boolean }) => !isDefault);
    if (key === 'lagMs') return `${Math.round(field / 60_000)} min`;
    if (/^(lastWrite|timestamp)Ms$/.test(key) && field > 0)
      return `${Math.round((simulated.startedMs - field) / 60_000)} min ago`;
    return typeof field === 'string' ? field.replace(/[\da-f]{8}-[\da-f-]{27}/, 'ID') : field;
  });
  return inspect(JSON.parse(json), {
    depth: null,
    breakLength: Infinity,
    compact: true,
    maxStringLength: null,
  });
}

async function request({ body, headers, target }: Request, lines: string[]): Promise<void> {
  const context = { ...simulated.contextOf(headers.as) };
  context.nowMs += Number(headers.later ?? 0) * 60_000;
  let fields = JSON.parse(body || '{}');
  if (target === 'tail') {
    liveView = streams.tail(new Input(fields), context);
    return void lines.push(print((await liveView.next()).value));
  }
  for (let page = 0; page < PAGES_MAX; page++) {
    const input = new Input(fields);
    let cursor: string | undefined;
    for await (const part of target in streams
      ? streams[target as 'search'](input, context)
      : [calls[target as 'records'](input, context)]) {
      const { next, progress } = part as { next?: string; progress?: { next?: string } };
      cursor = next ?? progress?.next;
      lines.push(print(part, headers.show));
    }
    if (cursor === undefined) break;
    fields = { ...fields, cursor };
  }
  context.cluster.destroy();
}

testRequests(join(__dirname, 'transcripts'), async () => async (command) => {
  const { body, method, target } = command;
  const lines: string[] = [];
  if (method === 'start')
    simulated = await new SimulatedConsole(Number(target), JSON.parse(body || '{}')).start();
  else if (method in simulated.commands) {
    await simulated.cluster.until(simulated.commands[method]!(target, body));
    await simulated.cluster.pass(20);
  } else {
    const work =
      method === 'next'
        ? liveView.next().then(({ value }) => void lines.push(print(value)))
        : request(command, lines);
    await simulated.cluster.until(work).catch((error) => {
      if (codeOf(error) === null) throw error;
      lines.push(`${codeOf(error)}: ${error.message}`);
    });
  }
  return [...lines, ...simulated.changes.splice(0).map((what) => `logged: ${what}`)].join('\n');
});

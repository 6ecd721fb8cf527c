/** `explain` without a subject: everything that may show why a test has failed. */

import { listGroups } from '../client/admin/groups';
import { listTransactions } from '../client/admin/transactions';
import type { Cluster } from '../client/cluster';
import { clientProblems } from '../client/status/client-problems';
import { eventLines, explain, latestEvents } from '../client/status/explain';
import { problemLines } from '../client/status/problem-lines';
import { closureSentence } from '../telemetry/causes';
import type { BrokerEvent } from '../telemetry/events';
import { counted } from '../text/counted';
import type { OrderedFault } from './faults';

const SUBJECTS_MAX = 20;

/** A heading for each subject that exists, followed by its indented lines. */
export async function overview(cluster: Cluster, faults: readonly OrderedFault[]): Promise<string[]> {
  const rejectedClients = latestEvents(cluster, {
    kinds: ['access-denied', 'authentication-failed', 'connection-closed'],
  });
  const problems = async () => problemSection(cluster, (await rejectedClients.catch(() => null))?.events);
  const groups = async (): Promise<string[]> => {
    const ids = (await listGroups(cluster)).map(({ group }) => group);
    return sections('group', ids, (group) => explain(cluster, { group }));
  };
  const transactions = async (): Promise<string[]> => {
    const gaps: string[] = [];
    const open = await listTransactions(cluster, { stateFilters: ['Ongoing'] }, (gap) =>
      gaps.push(gap.message),
    );
    const ids = open.map(({ transactionalId }) => transactionalId);
    return [
      ...gaps,
      ...(await sections('open transaction', ids, (transaction) => explain(cluster, { transaction }))),
    ];
  };
  const rejections = async (): Promise<string[]> => [
    ...section('rejected records', eventLines(await latestEvents(cluster, { kinds: ['records-rejected'] }))),
    ...section('rejected clients', eventLines(await rejectedClients)),
  ];
  // A test may have broken the cluster on purpose, and the other parts are still of use then.
  const parts = Object.entries({ problems, groups, transactions, rejections }).map(([name, linesOf]) =>
    linesOf().catch((error: Error) => [`cannot explain the ${name}: ${error.message}`]),
  );
  const injected = faults.map(
    ({ hits, id, rule, seen }) => `${id}: ${JSON.stringify(rule)} matched ${seen}, affected ${hits}`,
  );
  return [...(await Promise.all(parts)).flat(), ...section('injected faults', injected)];
}

/**
 * The problems of all clients: the one that stalls a test need not concern the topic or group that the test waits for.
 *
 * @param events  Shown beside the section. A problem that only quotes why one of them closed a connection is left out.
 */
export async function problemSection(
  cluster: Cluster,
  events: readonly BrokerEvent[] = [],
): Promise<string[]> {
  const { notes, problems } = await clientProblems(cluster, {});
  const shown = events.flatMap(({ cause }) => (cause?.type === 'closure' ? closureSentence(cause) : []));
  const unlisted = [...problems, ...notes].filter(({ cause }) => !shown.includes(cause));
  return section('problems', problemLines(unlisted));
}

const section = (heading: string, lines: readonly string[]): string[] =>
  lines.length === 0 ? [] : [`${heading}:`, ...lines.map((line) => `  ${line}`)];

async function sections(
  kind: string,
  ids: readonly string[],
  linesOf: (id: string) => Promise<readonly string[]>,
): Promise<string[]> {
  const lines: string[] = [];
  for (const id of ids.slice(0, SUBJECTS_MAX)) lines.push(...section(`${kind} ${id}`, await linesOf(id)));
  if (ids.length > SUBJECTS_MAX) lines.push(`and ${counted(ids.length - SUBJECTS_MAX, `more ${kind}`)}`);
  return lines;
}

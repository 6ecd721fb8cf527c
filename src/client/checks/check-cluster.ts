/** Everything that keeps data from flowing. `pyralog explain` and the console's overview both show this list. */
import { currentProblem, isNote, type Problem, severityRank } from '../../telemetry/problem';
import type { OutagesReport } from '../../telemetry/reports';
import { counted } from '../../text/counted';
import { gatherReports, joined, requestReport } from '../admin/reports';
import type { Cluster } from '../cluster';
import { BrokerConnectionError, ResponseError } from '../errors';
import { clientProblems } from '../status/client-problems';
import { checkHttpLogins, checkKeptValues, checkOutages, checkResources, checkSizeCap } from './brokers';
import type { Check, CheckOptions } from './check';
import { checkConnectors } from './connectors';
import { checkLag, checkRebalances } from './groups';
import { checkStoppedGroups } from './stopped-groups';

export interface Checked {
  /** Errors first. Among equals, what may cause the others comes first: brokers, connectors, and then clients. */
  readonly problems: readonly Problem[];
  readonly notes: readonly Problem[];
  /** Sentences that say what could not be checked. Only without any does an empty list mean that all is well. */
  readonly unchecked: readonly string[];
  readonly missingBrokers: readonly number[];
}

/** Any broker knows the outages of all, so the others are asked only if the first one does not respond. */
async function findOutages(cluster: Cluster): Promise<OutagesReport | undefined> {
  const report = await requestReport(cluster, null, 'outages', {});
  return report ?? [...(await gatherReports(cluster, 'outages', {})).reports.values()][0];
}

/** A denied Fetch would itself be listed as a problem. */
function avoidingDenials(options: CheckOptions, outages: OutagesReport | undefined): CheckOptions {
  const unreadable = new Set(outages?.unreadableTopics);
  const mayRead = (topic: string): boolean => !unreadable.has(topic);
  return { mayRead, mayBelong: mayRead, ...options };
}

/** Shows what the client's principal may see. @throws BrokerConnectionError if no broker responds */
export async function checkCluster(cluster: Cluster, ofCaller: CheckOptions): Promise<Checked> {
  await ofCaller.beforeListing?.();
  const outages = await findOutages(cluster);
  const options = avoidingDenials(ofCaller, outages);
  const [ofClients, statuses, groupReports] = await Promise.all([
    clientProblems(cluster, {}, options),
    gatherReports(cluster, 'status', {}),
    gatherReports(cluster, 'groups', {}),
  ]);
  const found: Problem[] = [];
  const unchecked = new Set<string>();
  const groups = joined(groupReports);
  const stuck = new Set(
    ofClients.problems.filter(({ code }) => code === 'repeated-fetch').map(({ group }) => group),
  );
  const check: Check = {
    cluster,
    options,
    addresses: [...cluster.bootstrap, ...(await cluster.describe([])).brokers, ...(outages?.addresses ?? [])],
    groups: groups.filter(({ members }) => members > 0),
    emptyGroups: groups.filter(({ group, members }) => members === 0 && !stuck.has(group)),
    found(finding) {
      if (!outages?.silencedCodes.includes(finding.code)) found.push(currentProblem(options.nowMs, finding));
    },
    skipped: (sentence) => void unchecked.add(sentence),
  };
  const silent = [ofClients, statuses, groupReports].flatMap((one) => one.missingBrokers);
  const missingBrokers = [...new Set(silent)].sort((left, right) => left - right);
  for (const nodeId of missingBrokers)
    check.skipped(
      `Broker ${nodeId} and its clients were not checked: it does not respond, or is not a current Pyralog.`,
    );
  if (outages?.isRestricted)
    check.skipped(
      'Only what the ACLs show to this user was checked. A full check needs Describe on the cluster and all groups, and Read on all topics.',
    );
  const omittedCount = groups.reduce((sum, { omittedGroups = 0 }) => sum + omittedGroups, 0);
  if (omittedCount > 0)
    check.skipped(
      `The list of groups omits ${counted(omittedCount, 'group')} to fit into max.request.memory.bytes.`,
    );
  if (outages === undefined)
    check.skipped('The partitions were not checked, because no broker of a current Pyralog responds.');
  else checkOutages(check, outages);
  const parts: Record<string, (check: Check) => Promise<void>> = {
    'disks and memory': () => checkResources(check, statuses),
    connectors: checkConnectors,
    'deleted records': checkSizeCap,
    'retention settings': checkKeptValues,
    'lags of groups': checkLag,
    'stopped groups': checkStoppedGroups,
    rebalances: checkRebalances,
    'HTTP logins': checkHttpLogins,
  };
  for (const [name, part] of Object.entries(parts))
    await part(check).catch((error: unknown) => {
      if (!(error instanceof ResponseError || error instanceof BrokerConnectionError)) throw error;
      check.skipped(`The ${name} were not checked: ${error.message}`);
    });
  const all = [...found, ...ofClients.problems, ...ofClients.notes].sort(
    (left, right) => severityRank(left) - severityRank(right),
  );
  return {
    problems: all.filter((one) => !isNote(one)),
    notes: all.filter(isNote),
    unchecked: [...unchecked],
    missingBrokers,
  };
}

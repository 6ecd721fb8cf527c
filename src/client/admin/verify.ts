/** Compares all replicas of a running Pyralog cluster. One broker does the work, in steps that this client requests. */
import { setTimeout as sleep } from 'node:timers/promises';
import { ErrorCode } from '../../../protocol';
import type { Reports, VerifyFinding, VerifyRange, VerifyStep } from '../../telemetry/reports';
import type { Cluster } from '../cluster';
import { BrokerConnectionError, ResponseError } from '../errors';
import { sendReportQuery } from './reports';

const RETRY_PAUSE_MS = 100;
/** How long a broker may wait for the other replicas during one step. */
const STEP_WAIT_MS = 30_000;

export interface VerifiedPartition {
  readonly topic: string;
  readonly topicId: string;
  readonly partition: number;
  /** 0: the topic was deleted meanwhile. */
  replicaCount: number;
  /** Summed over the replicas, up to the first finding. */
  sizeBytes: number;
  findings: VerifyFinding[];
  /** See `VerifyStep`. */
  unchecked?: string[] | undefined;
  /** Begins at the first step that had a finding. */
  rest: VerifyRange | null;
}

async function request<Name extends 'verify-topics' | 'verify-step'>(
  cluster: Cluster,
  name: Name,
  query: Reports[Name]['query'],
): Promise<NonNullable<Reports[Name]['report']>> {
  const report = await cluster.retrying(async () =>
    sendReportQuery(await cluster.any(), name, query, STEP_WAIT_MS),
  );
  if (report === undefined)
    throw new BrokerConnectionError(
      'UNSUPPORTED',
      'Nothing was compared: the bootstrap server is not Pyralog',
    );
  if (report === null)
    throw new ResponseError(
      ErrorCode.CLUSTER_AUTHORIZATION_FAILED,
      'Cluster',
      'Verifying replicas needs the Alter permission on the cluster',
    );
  return report;
}

/** Continues after a replica was left out, so that the others are still compared with each other. */
async function verifyRest(cluster: Cluster, verified: VerifiedPartition): Promise<void> {
  const { partition, topicId } = verified;
  const findings = new Map<string, VerifyFinding>();
  for (let range = verified.rest; range !== null;) {
    const step: VerifyStep = await request(cluster, 'verify-step', { topicId, partition, ...range });
    for (const finding of step.findings)
      findings.set(`${finding.kind} ${finding.subject} ${finding.nodeIds}`, finding);
    verified.replicaCount = step.replicaCount;
    verified.unchecked = step.unchecked;
    range = step.rest;
    if (findings.size > 0) continue;
    verified.sizeBytes += step.sizeBytes;
    verified.rest = range;
  }
  verified.findings = [...findings.values()];
}

/**
 * Replicas that are behind or unavailable are retried for the timeout of `cluster`.
 *
 * @param names  Empty: all topics and the metadata log.
 * @throws ResponseError, BrokerConnectionError
 */
export async function verifyReplicas(
  cluster: Cluster,
  names: readonly string[],
): Promise<VerifiedPartition[]> {
  const topics = await request(cluster, 'verify-topics', {});
  const unknown = names.find((name) => !topics.some(([topic]) => topic === name));
  if (unknown !== undefined)
    throw new ResponseError(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, `Topic ${unknown}`);
  const all = topics
    .filter(([topic]) => names.length === 0 || names.includes(topic))
    .sort(([one], [other]) => (one < other ? -1 : 1))
    .flatMap(([topic, topicId, length]) =>
      Array.from(
        { length },
        (_, partition): VerifiedPartition => ({
          topic,
          topicId,
          partition,
          replicaCount: 0,
          sizeBytes: 0,
          findings: [],
          rest: { fromIndex: 1 },
        }),
      ),
    );
  for (const verified of all) await verifyRest(cluster, verified);
  const deadlineMs = performance.now() + cluster.timeoutMs;
  const isRetried = ({ findings }: VerifiedPartition): boolean =>
    findings.length > 0 &&
    findings.every(({ kind }) => kind === 'unavailable') &&
    performance.now() < deadlineMs;
  for (let pauseMs = RETRY_PAUSE_MS; all.some(isRetried); pauseMs += RETRY_PAUSE_MS) {
    await sleep(pauseMs);
    for (const verified of all) if (isRetried(verified)) await verifyRest(cluster, verified);
  }
  return all.filter(({ replicaCount }) => replicaCount > 0);
}

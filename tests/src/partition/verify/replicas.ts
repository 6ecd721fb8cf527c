/** Three simulated replicas of a compacted partition, which compact only when a test says so. */
import { ErrorCode } from '../../../../protocol';
import type { VerifyFinding, VerifyRange, VerifyStep } from '../../../../src/telemetry/reports';
import type { AbortedTransaction } from '../../../../storage';
import { encodeBatch, type History } from '../../../support/log-history';
import { MovingCluster } from '../../../support/moving-cluster';

export async function startReplicas(config: Record<string, string> = {}, nodeIds = [1, 2, 3]) {
  const cluster = await MovingCluster.with([[1, 2, 3]], {
    nodeIds,
    config: {
      'cluster.verify.rate': '12000000',
      'cluster.verify.interval.ms': '-1',
      'log.cleaner.backoff.ms': '3600000',
      ...config,
    },
  });
  await cluster.set('topic', { 'cleanup.policy': 'compact,delete', 'delete.retention.ms': '0' });
  await cluster.eventually(() => cluster.leaders.length === 1);
  const on = (nodeId: number) => cluster.replicaOn(nodeId)!;
  const { key } = on(1).log;
  const step = (range: VerifyRange, via = 1): Promise<VerifyStep> =>
    cluster.until(new Promise((resolve) => cluster.broker(via).services.verifier.step(key, range, resolve)));

  async function write(history: History, { startOffset = -1, expiresProducers = false } = {}): Promise<void> {
    const nowMs = cluster.node(1).machine.host.brokerTime.nowMs();
    const batches = history.map((batch) => encodeBatch(batch, nowMs));
    const request = { baseOffset: on(1).endOffset, batches, startOffset, expiresProducers };
    expect(await cluster.until(new Promise((resolve) => on(1).writeVerbatim(request, -1, resolve)))).toBe(
      ErrorCode.NONE,
    );
  }

  return {
    cluster,
    on,
    step,
    write,
    /** The stored list itself, for a test to falsify. */
    abortedOn: (nodeId: number) => on(nodeId).producers.inspect().aborted as AbortedTransaction[],
    async compact(nodeId: number): Promise<void> {
      on(nodeId).log.roll();
      await write([], { startOffset: 0 });
      await cluster.pass(300);
      await cluster.until(
        new Promise<void>((resolve) => cluster.broker(nodeId).upkeep.compact('t', resolve)),
      );
    },
    async verify(): Promise<string[]> {
      await cluster.pass(300);
      const findings: VerifyFinding[] = [];
      for (let range: VerifyRange | null = { fromIndex: 1 }; range !== null;) {
        const result = await step(range);
        findings.push(...result.findings);
        range = result.rest;
      }
      return findings.map(({ message }) => message);
    },
  };
}

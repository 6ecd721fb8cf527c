/** `pyralog cluster verify`: compares the replicas of a running cluster. */
import type { Argv } from 'yargs';
import { type VerifiedPartition, verifyReplicas } from '../../client/admin/verify';
import { type Session, withSessionOptions } from './session';

export const verifyCommand = (command: Argv) =>
  withSessionOptions(command).positional('topics', {
    type: 'string',
    array: true,
    describe: 'Only these topics; by default all, with the internal topics and the metadata log',
  });

const resultTexts = {
  equal: 'with equal replicas',
  single: 'with one replica, checked only against its own checksums',
  different: 'with different replicas',
  damaged: 'with a damaged replica',
  incomplete: 'not completely compared',
};
type Result = keyof typeof resultTexts;

function resultOf({ findings, replicaCount }: VerifiedPartition): Result {
  if (findings.length === 0) return replicaCount === 1 ? 'single' : 'equal';
  if (findings.some(({ kind }) => kind === 'different')) return 'different';
  return findings.some(({ kind }) => kind === 'damaged') ? 'damaged' : 'incomplete';
}

/** Checks skipped because of a limit. The entries were compared, so the command does not fail. */
const omissionsOf = (all: readonly VerifiedPartition[]): string[] =>
  all.flatMap(({ partition, topic, unchecked = [] }) =>
    unchecked.map((message) => `${topic}-${partition}: ${message}`),
  );

export async function verify({ cluster, line, show }: Session, topics: readonly string[]): Promise<void> {
  const all = await verifyReplicas(cluster, topics);
  const partitions: Record<Result, number> = { equal: 0, single: 0, different: 0, damaged: 0, incomplete: 0 };
  for (const verified of all) partitions[resultOf(verified)]++;
  const verifiedBytes = all.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  const problems = all.flatMap(({ findings, partition, topic }) =>
    findings.map((finding) => ({ topic, partition, ...finding })),
  );
  if (problems.length > 0) process.exitCode = 1;
  const unchecked = omissionsOf(all);
  await show(
    { partitions, verifiedBytes, problems, unchecked: unchecked.length > 0 ? unchecked : undefined },
    async () => {
      for (const { message, partition, topic } of problems) await line(`${topic}-${partition}: ${message}`);
      for (const omission of unchecked) await line(omission);
      for (const [result, count] of Object.entries(partitions))
        if (count > 0)
          await line(`${count} ${count === 1 ? 'partition' : 'partitions'} ${resultTexts[result as Result]}`);
      await line(`${verifiedBytes} bytes verified`);
    },
  );
}

/** `pyralog cluster abandon`: lets partitions continue without the disks that their replicas have lost. */
import type { Argv } from 'yargs';
import { ElectLeadersRequest, ElectLeadersResponse, ErrorCode } from '../../../protocol';
import { check } from '../../client/errors';
import { dryRunOption, tellDryRun } from './dry-run';
import { parsePartitions, type Session, withSessionOptions } from './session';
import { chosenPartitions } from './topic';

const UNCLEAN = 1;

export const abandonCommand = (command: Argv) =>
  withSessionOptions(command)
    .positional('topic', { type: 'string', demandOption: true, describe: 'Topic name' })
    .option('partitions', {
      alias: 'p',
      type: 'string',
      describe: 'Only these partitions, for example 0,2,5-7; by default all without a leader',
    })
    .option('dry-run', dryRunOption);

export async function abandon(
  session: Session,
  topic: string,
  chosen: string | undefined,
  isDryRun = false,
): Promise<void> {
  const { cluster } = session;
  const { timeoutMs } = cluster;
  // Unlike `cluster.topic`, this does not wait for leaders, which these partitions lack.
  const described = (await cluster.describe([topic])).topics[0]!;
  check(described.errorCode, `Topic ${topic}`);
  if (isDryRun) {
    const leaderless = chosenPartitions(described, '--partitions', chosen).filter(
      (index) => described.partitions[index]!.leaderId < 0,
    );
    await session.show({ topic, leaderless }, async () => {
      for (const index of leaderless)
        await session.line(
          `${topic}-${index} has no leader. If all its replicas have lost their disks, it would start again at offset 0; otherwise it would continue from its most complete copy`,
        );
      if (leaderless.length === 0) await session.line('No partition would be restarted');
    });
    return tellDryRun();
  }
  const partitions =
    parsePartitions('--partitions', chosen) ?? described.partitions.map(({ index }) => index);
  const response = await (await cluster.any()).send(
    { request: ElectLeadersRequest, response: ElectLeadersResponse },
    { electionType: UNCLEAN, topicPartitions: [{ topic, partitions }], timeoutMs },
    timeoutMs,
  );
  check(response.errorCode, `Topic ${topic}`);
  const restarted: number[] = [];
  const promoted = new Map<number, string>();
  for (const { errorCode, errorMessage, partitionId } of response.replicaElectionResults[0]!
    .partitionResult) {
    if (errorCode === ErrorCode.ELECTION_NOT_NEEDED) continue;
    try {
      check(errorCode, `Partition ${topic}-${partitionId}`, errorMessage);
      if (errorMessage) promoted.set(partitionId, errorMessage);
      else restarted.push(partitionId);
    } catch (error) {
      session.failed(error);
    }
  }
  await session.show({ topic, restarted, promoted: [...promoted.keys()] }, async () => {
    for (const index of restarted) await session.line(`${topic}-${index} starts again at offset 0`);
    for (const message of promoted.values()) await session.line(message);
    if (restarted.length + promoted.size === 0) await session.line('No partition was restarted');
  });
}

/**
 * Golden transcripts of share groups. Each command prints answers and the records that were written (lines with `+`).
 *
 *   broker KEY=VALUE…                     a new broker with these settings
 *   topic NAME COUNT, remove-topic NAME   creates a topic or adds partitions; deletes it
 *   setting KEY=VALUE…                    of the group
 *   join MEMBER TOPIC…
 *   beat MEMBER… [epoch=2] [topics=t,u]   with the epoch of the last answer
 *   leave MEMBER
 *   describe
 *   delete                                the group
 *   tick MS
 *   restart process|power [KEY=VALUE…]
 */
import { join } from 'node:path';
import { ErrorCode } from '../../../../../protocol';
import type {
  DescribedShareGroup,
  ShareHeartbeatResponse,
} from '../../../../../src/coordinator/group/share/types';
import type { DeletedGroup } from '../../../../../src/coordinator/group/types';
import { type Command, testTranscripts } from '../../../../support/datadriven';
import { assignmentText, errorNameOf } from '../consumer/consumer-world';
import { ShareGroupWorld } from './share-world';

class Transcript {
  world = new ShareGroupWorld();
  readonly epochs = new Map<string, number>();

  run(command: Command): string {
    const printed = this.#run(command);
    this.world.settle();
    return [...printed, ...this.world.newRecords()].join('\n');
  }

  #run({ name, options, words, where }: Command): readonly string[] {
    const [first = '', ...rest] = words;
    switch (name) {
      case 'broker':
        this.world = new ShareGroupWorld(Object.fromEntries(options));
        return [];
      case 'topic':
        this.world.topic(first, Number(rest[0]));
        return [];
      case 'remove-topic':
        this.world.removeTopic(first);
        return [];
      case 'setting':
        for (const [key, value] of options) this.world.setting('g', key, value);
        return [];
      case 'join':
        return this.#request(first, 0, rest);
      case 'beat': {
        const topics = options.get('topics')?.split(',') ?? null;
        const epoch = options.get('epoch');
        return words.flatMap((id) => this.#request(id, Number(epoch ?? this.epochs.get(id)), topics));
      }
      case 'leave':
        return this.#request(first, -1, null);
      case 'describe':
        return this.#describe();
      case 'delete': {
        const [deleted] = this.world.request<readonly DeletedGroup[]>((done) =>
          this.world.coordinator.deleteGroups(['g'], done),
        );
        return [errorNameOf(deleted!.errorCode)];
      }
      case 'tick':
        this.world.partitions.pass(Number(first));
        return [];
      case 'restart':
        this.world.restart(first as 'process' | 'power', Object.fromEntries(options));
        return [];
      default:
        throw new Error(`${where}: no command ${name}`);
    }
  }

  #request(
    memberId: string,
    requested: number,
    subscribedTopicNames: readonly string[] | null,
  ): readonly string[] {
    const response = this.world.request<ShareHeartbeatResponse>((done) =>
      this.world.beat({ memberId, memberEpoch: requested, subscribedTopicNames }, done),
    );
    const { assignment, errorCode, errorMessage, memberEpoch } = response;
    if (errorCode !== ErrorCode.NONE) return [`${memberId} ${errorNameOf(errorCode)}: ${errorMessage}`];
    this.epochs.set(memberId, memberEpoch);
    return [`${memberId} ${memberEpoch}${assignment === null ? '' : ` has ${assignmentText(assignment)}`}`];
  }

  #describe(): readonly string[] {
    const [group] = this.world.request<readonly DescribedShareGroup[]>((done) =>
      this.world.coordinator.share.describe(['g'], done),
    );
    const { assignmentEpoch, errorCode, groupEpoch, groupState, members } = group!;
    if (errorCode !== ErrorCode.NONE) return [errorNameOf(errorCode)];
    return [
      `${groupState}, epoch ${groupEpoch}, targets of ${assignmentEpoch}`,
      ...members.map(
        ({ assignment, memberEpoch, memberId }) =>
          `  ${memberId} ${memberEpoch} has ${assignmentText(assignment)}`,
      ),
    ];
  }
}

testTranscripts(join(__dirname, 'testdata'), () => new Transcript());

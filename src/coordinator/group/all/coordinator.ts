/** The groups of all kinds that this node coordinates. */

import type { ErrorCode } from '../../../../protocol';
import type { ShareStates } from '../../share-state/types';
import { classicKind, simpleGroup } from '../classic/kind';
import { LocalClassicGroups } from '../classic/requests';
import type { ClassicGroups } from '../classic/types';
import { classicMembers } from '../consumer/classic-members';
import { consumerKind } from '../consumer/kind';
import { localConsumerGroups } from '../consumer/requests';
import type { ConsumerGroups } from '../consumer/types';
import { GroupOperations, type GroupOperationsOptions } from '../coordinator';
import type { GroupKinds } from '../shard';
import { shareKind } from '../share/kind';
import { LocalShareGroups } from '../share/requests';
import type { ShareGroups } from '../share/types';
import { streamsKind } from '../streams/kind';
import { localStreamsGroups } from '../streams/requests';
import type { StreamsGroups } from '../streams/types';
import type { CommonGroups } from '../types';

export interface GroupCoordinator extends CommonGroups {
  readonly classic: ClassicGroups;
  readonly consumer: ConsumerGroups;
  readonly share: ShareGroups;
  readonly streams: StreamsGroups;
}

export const groupKinds: GroupKinds = {
  all: [classicKind, consumerKind, shareKind, streamsKind],
  simpleGroup,
};

export class LocalGroupCoordinator extends GroupOperations implements GroupCoordinator {
  readonly classic = new LocalClassicGroups(this, classicMembers);
  readonly consumer = localConsumerGroups(this);
  readonly streams = localStreamsGroups(this);
  readonly share: LocalShareGroups;

  constructor(options: GroupOperationsOptions & { readonly shareStates: ShareStates }) {
    super(options, groupKinds);
    this.share = new LocalShareGroups(this, options.shareStates);
  }

  protected override beforeDeletion(groupId: string, done: (errorCode: ErrorCode) => void): void {
    this.share.beforeDeletion(groupId, done);
  }
}

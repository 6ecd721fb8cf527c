/** Members that speak the classic protocol with a group of another kind, while the group migrates. */
import type { ErrorCode } from '../../../../protocol';
import type { Step } from '../context';
import type { Group, GroupTable } from '../group';
import type {
  GroupHeartbeat,
  JoinedGroup,
  JoinGroup,
  LeaveGroup,
  LeftGroup,
  SyncedGroup,
  SyncGroup,
} from './types';

export interface MigratingClassicMembers {
  /** Does this object handle the classic `join`, `sync`, `heartbeat` and `leave` requests for the group? */
  serves(group: Group | undefined): boolean;
  join(table: GroupTable, request: JoinGroup, respond: (joined: JoinedGroup) => void): Step;
  sync(table: GroupTable, request: SyncGroup, respond: (synced: SyncedGroup) => void): Step;
  heartbeat(table: GroupTable, request: GroupHeartbeat): ErrorCode;
  leave(table: GroupTable, request: LeaveGroup): Step & { readonly response: LeftGroup };
}

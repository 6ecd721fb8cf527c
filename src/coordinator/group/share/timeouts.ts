import { groupSetting } from '../modern/settings';
import { MemberTimeouts } from '../modern/timeouts';
import type { ShareGroup } from './group';
import { removeMember } from './leave';
import type { ShareMember } from './member';

/** Members of a share group never revoke partitions, so they have only a session timeout. */
export const timeouts: Readonly<MemberTimeouts<ShareGroup, ShareMember>> = new MemberTimeouts({
  sessionTimeoutMs: (context, groupId) => groupSetting(context, groupId, 'share.session.timeout.ms'),
  revocationTimeoutMs: () => null,
  removeMember: ({ context }, group, member, cause) => removeMember(context, group, member, cause),
});

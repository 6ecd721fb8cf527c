/** Generations and epochs of groups continue above those that members held before a test replaced the data. */
import type { GroupRecord } from '../../../protocol';
import type { GroupContext } from './context';

type Context = Pick<GroupContext, 'epochFloor'>;

/** A member may hold this epoch with another assignment than the one that the group has stored for it. */
export const isBelowFloor = ({ epochFloor = 0 }: Context, epoch: number): boolean =>
  epochFloor > 0 && epoch <= epochFloor;

/** The epoch itself, or the first one that no member can hold. */
export const aboveFloor = (context: Context, epoch: number): number =>
  isBelowFloor(context, epoch) ? context.epochFloor! + 1 : epoch;

export const nextGroupEpoch = (context: Context, epoch: number): number => aboveFloor(context, epoch) + 1;

/** The generation or epoch that a record gives its group; 0 for other records. */
export function groupEpochOf({ name, value }: GroupRecord): number {
  if (value === null) return 0;
  switch (name) {
    case 'GroupMetadata':
      return value.generation;
    case 'ConsumerGroupMetadata':
    case 'ShareGroupMetadata':
    case 'StreamsGroupMetadata':
      return value.epoch;
    default:
      return 0;
  }
}

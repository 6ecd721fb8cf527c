/** Epoch of a new group. Its target assignment is empty. */
export const FIRST_EPOCH = 1;

/** Sentinel epoch that a member sends to leave the group. */
export const LEAVE_GROUP_EPOCH = -1;
/** Sentinel epoch that a static member sends to leave temporarily. It keeps its assignment until its session expires. */
export const LEAVE_GROUP_STATIC_EPOCH = -2;

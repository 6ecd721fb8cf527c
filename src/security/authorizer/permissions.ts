/** What the client of one request may do. */
import { operationsOf } from './actions';

export interface Permissions {
  /** A refusal is logged: the client has asked for this resource. */
  may(operation: number, resourceType: number, name: string): boolean;
  /** For lists, which leave out what the client may not see. */
  sees(operation: number, resourceType: number, name: string): boolean;
  /** To any resource of the type, also one that does not exist. */
  mayAny(operation: number, resourceType: number): boolean;
}

/** Without an authorizer. */
export const everyRight: Permissions = { may: () => true, sees: () => true, mayAny: () => true };

/** The operations that the client may do, as a set of bits (KIP-430). */
export function operationBits(permissions: Permissions, resourceType: number, name: string): number {
  let set = 0;
  for (const operation of operationsOf[resourceType] ?? [])
    if (permissions.sees(operation, resourceType, name)) set |= 1 << operation;
  return set;
}

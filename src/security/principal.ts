/** A client's identity, as ACLs name it: `User:alice`. */
export interface Principal {
  readonly type: string;
  readonly name: string;
}

/** The principal of an unauthenticated client. */
export const anonymous: Principal = { type: 'User', name: 'ANONYMOUS' };

/** The broker's requests to itself have all permissions. No client can be this object, whatever its name. */
export const thisBroker: Principal = { type: 'Broker', name: 'this' };

/** The client on whose behalf an in-process connection acts. */
export interface Caller {
  readonly principal: Principal;
  /** IP address, for host ACLs, connection limits and logs. */
  readonly clientAddress: string;
}

/** The broker itself: exempt from ACLs, quotas and connection limits. */
export const brokerCaller: Caller = { principal: thisBroker, clientAddress: '127.0.0.1' };

export const principalText = ({ type, name }: Principal): string => `${type}:${name}`;

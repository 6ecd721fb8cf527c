/** Carries the HTTP API's requests for consumer instances over the links between brokers. */

import { opaque, peerCall } from '../../cluster/peer-message';
import type { Peers } from '../../cluster/types';
import type { RestPeers } from '../rest/context';

/** Carries a request of the HTTP API to the broker that has its consumer instance. */
const consumerCall = peerCall({
  name: 'rest-consumer',
  request: opaque,
  response: opaque,
});

/** Messages wait while more than this is unsent for clients, so that they cannot overflow the link. */
const LINK_BACKLOG_BYTES_MAX = 256 * 1024;
/** The response of a broker that may not send records over its link. */
const WITHHELD = Buffer.alloc(0);

export function restPeersOf(peers: Peers): RestPeers {
  const queues = new Map<number, Promise<void>>();
  /** One at a time, since all that wait for room would otherwise be sent together. */
  const whenRoom = (nodeId: number, send: () => void): void => {
    const turn = (): Promise<void> =>
      new Promise<void>((resolve) => peers.whenRoom(nodeId, LINK_BACKLOG_BYTES_MAX, resolve, 'clients')).then(
        send,
      );
    queues.set(nodeId, (queues.get(nodeId) ?? Promise.resolve()).then(turn));
  };
  const isWithheld = (nodeId: number): boolean => peers.peer(nodeId)?.withholdsRecords === true;
  return {
    nodeIds: () => [...peers.peers()].filter(({ isHeard }) => isHeard).map(({ identity }) => identity.nodeId),
    request: (nodeId, body, timeoutMs) =>
      new Promise((resolve, reject) => {
        const withheld = (): void => reject(new Error('the link to it is too weakly protected for records'));
        whenRoom(nodeId, () => {
          if (isWithheld(nodeId)) return withheld();
          consumerCall.send(peers, nodeId, body, timeoutMs, (error, response) => {
            if (error === null) return response.length === 0 ? withheld() : resolve(Buffer.from(response));
            if (error.isUnsupported || error.code === 'NOT_SENT') resolve(null);
            else reject(error);
          });
        });
      }),
    onRequest: (handler) =>
      consumerCall.handle(peers, (body, respond, { nodeId }) => {
        if (isWithheld(nodeId)) respond(WITHHELD);
        else void handler(Buffer.from(body)).then((response) => whenRoom(nodeId, () => respond(response)));
      }),
  };
}

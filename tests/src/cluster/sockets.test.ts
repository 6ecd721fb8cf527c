import type { PeerListener, RaftMessage } from '../../../src/cluster/types';
import { EntryKind } from '../../../storage';
import { startLinked } from '../../support/linked-process';
import { waitUntil } from '../../support/wait';
import { key } from './rig';

interface Heard extends PeerListener {
  readonly events: string[];
  readonly messages: RaftMessage[];
}

function listener(): Heard {
  const events: string[] = [];
  const messages: RaftMessage[] = [];
  return {
    events,
    messages,
    onMessage: (_key, message) => messages.push(message),
    onPeerUp: (peer) => events.push(`up ${peer.nodeId}`),
    onPeerDown: (peer) => events.push(`down ${peer.nodeId}`),
  };
}

test('over real sockets entries of all sizes arrive unchanged, and the end of a process is noticed', async () => {
  const heard = [listener(), listener()] as const;
  const one = await startLinked(1, heard[0]);
  const two = await startLinked(2, heard[1]);
  // One address is enough: the other node learns from the hello where to dial back.
  one.links.setAddress(2, '127.0.0.1', two.port);
  await waitUntil('both links', () => heard.every(({ events }) => events.length === 1));
  const entries = [0, 10, 5_000, 70_000, 3_000_000].map((sizeBytes, at) => ({
    index: at + 1,
    term: 1,
    kind: EntryKind.batch,
    baseOffset: at,
    nextOffset: at + 1,
    maxTimestamp: at,
    bytes: Buffer.alloc(sizeBytes, 1 + at),
  }));
  const message = { kind: 'append', term: 1, previousIndex: 0, previousTerm: 0, commitIndex: 0 } as const;
  const ends = { from: one.links.self, to: { nodeId: 2, incarnation: 'disk 2' } };
  for (let count = 0; count < 20; count++) one.links.send(key, { ...message, ...ends, entries });
  await waitUntil('20 messages', () => heard[1].messages.length === 20);
  for (const received of heard[1].messages) {
    const arrived = received.kind === 'append' ? received.entries : [];
    const isSame = arrived.map(({ bytes, lease: _, ...rest }, at) => {
      const { bytes: sent, ...others } = entries[at]!;
      return bytes.equals(sent) && JSON.stringify(rest) === JSON.stringify(others);
    });
    expect(isSame).toEqual([true, true, true, true, true]);
  }
  await two.stop();
  await waitUntil('the link to go down', () => heard[0].events.length === 2);
  expect(heard[0].events).toEqual(['up 2', 'down 2']);
  await one.stop();
});

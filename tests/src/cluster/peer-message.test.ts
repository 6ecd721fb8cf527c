// Both sides share a declaration, so only fixed bytes show a change that would break a rolling upgrade.
import { ErrorCode } from '../../../protocol';
import { deadLettersCall } from '../../../src/broker/dead-letter-route';
import { expireProducersCall } from '../../../src/broker/early-expiry';
import type { PeerCall } from '../../../src/cluster/peer-message';
import { openCall, toOpenerNotice } from '../../../src/cluster/tunnel-messages';
import { relayedNotice } from '../../../src/metadata/log/leader-relay';
import { lostCall } from '../../../src/metadata/log/peer-messages';
import { rebuildCall } from '../../../src/partition/copies/rebuild-target';
import { createWorld } from '../../sim/host';
import { Lifetime } from '../../sim/scheduler';
import { elapse } from '../../support/memory-client';
import { PeerNetwork } from '../../support/simulated-peers';

const topicId = '00000000-0000-4000-8000-00000000000a';
const bytesOf = (text: string): Buffer => Buffer.from(text, 'latin1');

/** Node 1 uses the declarations. Node 2 stands for another release, and sees only bytes. */
async function twoNodes() {
  const world = createWorld(1);
  const network = new PeerNetwork(world.scheduler, world.random);
  const join = (nodeId: number) =>
    network.join({ nodeId, incarnation: 'disk', bootId: 'boot' }, new Lifetime());
  const nodes = { typed: join(1), raw: join(2), pass: () => elapse(world, 100), seen: [] as unknown[] };
  await nodes.pass();
  return nodes;
}

function testCall<Request, Response, Decoded>(
  call: PeerCall<Request, Response, Decoded>,
  [request, requestText]: [Request, string],
  [response, responseText]: [Response, string],
): void {
  test(`${call.name} with the response ${response} keeps its bytes`, async () => {
    const { pass, raw, seen, typed } = await twoNodes();
    raw.onRequest(call.name, (_from, bytes, respond) => {
      seen.push(bytes.toString('latin1'));
      respond(bytesOf(responseText));
    });
    call.send(typed, 2, request, 50, (_error, decoded) => seen.push(decoded));
    await pass();
    call.prepare(typed, request, 50)(2, (_error, decoded) => seen.push(decoded));
    await pass();
    expect(seen.splice(0)).toEqual([requestText, response, requestText, response]);

    call.handle(typed, (decoded, respond, { nodeId }) => {
      seen.push(decoded, nodeId);
      respond(response);
    });
    raw.request(1, call.name, bytesOf(requestText), 50, (_error, bytes) =>
      seen.push(bytes?.toString('latin1')),
    );
    await pass();
    expect(seen).toEqual([request, 2, responseText]);
  });
}

testCall(lostCall, [{ topicId: 't', index: 3 }, '{"topicId":"t","index":3}'], [7, '7']);
testCall(expireProducersCall, [null, ''], [12, '12']);
testCall(
  deadLettersCall,
  [{ topicId, index: 3, batch: bytesOf('batch') }, `${topicId}\0\0\0\x03batch`],
  [ErrorCode.NOT_LEADER_OR_FOLLOWER, '\0\x06'],
);
testCall(openCall, [{ id: 5, header: bytesOf('user') }, '\0\0\0\0\0\x05user'], ['full', 'full']);
testCall(openCall, [{ id: 5, header: bytesOf('') }, '\0\0\0\0\0\x05'], [null, '']);

const step = { key: { topicId, partition: 0 }, term: 1, copy: 1, isWhole: true, step: 'add' } as const;
const piece = { step, state: bytesOf('s'), entries: [] };
const stepText = JSON.stringify(step);
const pieceText = `\0\0\0${String.fromCharCode(stepText.length)}${stepText}\0\0\0\x01s`;
testCall(rebuildCall, [piece, pieceText], [true, '\x01']);
testCall(rebuildCall, [piece, pieceText], [false, '\x02']);

test('binary notices keep their bytes', async () => {
  const { pass, raw, seen, typed } = await twoNodes();
  for (const name of ['tunnel-to-opener', 'metadata.leaders-relayed']) {
    raw.onTold(name, (_from, bytes) => {
      seen.push(bytes.toString('latin1'));
      raw.tell(1, name, bytes);
    });
  }
  toOpenerNotice.handle(typed, (frame) => seen.push(frame));
  toOpenerNotice.send(typed, 2, { kind: 1, id: 5, data: [bytesOf('a'), bytesOf('b')] });
  await pass();
  expect(seen.splice(0)).toEqual(['\x01\0\0\0\0\0\x05ab', { kind: 1, id: 5, data: bytesOf('ab') }]);

  const relayed = { leaderId: 3, isComplete: true, notices: [] };
  relayedNotice.handle(typed, (body) => seen.push({ ...body }));
  relayedNotice.prepare(typed, relayed)(2);
  await pass();
  expect(seen).toEqual(['\0\0\0\x03\x01[]', relayed]);
});

test('a request that fails has an error and no response', async () => {
  const { pass, raw, seen, typed } = await twoNodes();
  raw.onRequest(lostCall.name, () => {});
  lostCall.send(typed, 2, { topicId, index: 0 }, 50, (error, response) => seen.push(error?.code, response));
  await pass();
  expect(seen).toEqual(['TIMED_OUT', null]);
});

test('a truncated request for a tunnel or a rebuild reaches its handler as null', async () => {
  const { pass, raw, seen, typed } = await twoNodes();
  openCall.handle(typed, (request) => seen.push(request));
  rebuildCall.handle(typed, (request) => seen.push(request));
  for (const { name } of [openCall, rebuildCall]) raw.request(1, name, bytesOf('x'), 50, () => {});
  await pass();
  expect(seen).toEqual([null, null]);
});

// A diagnosis must not depend on the names that users chose.
import { ErrorCode } from '../../../../protocol';
import { SeededRandom } from '../../../sim/random';
import { startWithAuthorizer } from '../../../support/acls';
import { Member, startGroupBroker } from '../../../support/groups';
import { hostileName } from '../../../support/hostile-names';
import { elapse } from '../../../support/memory-client';
import { problemsOf } from '../../../support/problems';
import { createTopic } from '../../../support/topics';
import { startTransactionBroker, TransactionalWriter } from '../../../support/transactions';

/** An event keeps only the beginning of its sentence, so the long name leaves nothing else in it. */
const NAMES = [
  'user-sessions',
  'was removed '.repeat(20),
  ...[1, 2, 3, 4].map((seed) => hostileName(new SeededRandom(seed))),
];

describe.each([
  ['sent no heartbeat within session.timeout.ms', 10_000, async () => {}],
  [
    'did not join a rebalance within max.poll.interval.ms',
    300_000,
    async (connect: () => Promise<Member>) => void (await connect()).beginJoin(3),
  ],
])('a member that %s', (missed, sessionTimeoutMs, disturb) => {
  test.each(NAMES)('is told so in the group %j', async (group) => {
    const broker = await startGroupBroker({ 'group.initial.rebalance.delay.ms': '0' });
    await createTopic(broker, 't');
    const connect = () => Member.connect(broker, group, { sessionTimeoutMs, rebalanceTimeoutMs: 5_000 });
    const member = await (await connect()).alone();
    await disturb(connect);
    await elapse(broker.world, 11_000, 500);
    expect(await member.heartbeat()).toBe(ErrorCode.UNKNOWN_MEMBER_ID);
    expect(problemsOf(broker.broker)).toMatchObject([
      { code: 'member-timed-out', cause: expect.stringContaining(`because it ${missed}.`) },
    ]);
  });
});

test('a member that does not finish its rebalance is told so', async () => {
  const broker = await startGroupBroker({ 'group.initial.rebalance.delay.ms': '0' });
  const member = await Member.connect(broker, 'g', { sessionTimeoutMs: 300_000, rebalanceTimeoutMs: 5_000 });
  await member.join();
  await elapse(broker.world, 6_000, 500);
  await member.heartbeat();
  expect(problemsOf(broker.broker)).toMatchObject([{ cause: expect.stringContaining('did not finish a') }]);
});

test('a denial names the operation that was denied, whatever the name of the group', async () => {
  const { asAlice, broker } = await startWithAuthorizer();
  const names = [...NAMES, 'Denied operation = ALL '];
  for (const groupId of names) await asAlice(12, 4, { groupId, generationId: 1, memberId: 'm' });
  expect(problemsOf(broker.broker).map(({ cause }) => cause)).toEqual(
    names.map(() => expect.stringMatching(/^The ACLs do not allow User:alice the operation read on group /)),
  );
});

test('a transaction that has timed out is told so, whatever its id', async () => {
  const broker = await startTransactionBroker();
  await createTopic(broker, 't', { configs: { 'retention.ms': '-1' } });
  const ids = [...NAMES, '"'.repeat(250)];
  const writers = ids.map((id) => new TransactionalWriter(broker, id, { timeoutMs: 1_000 }));
  for (const writer of writers) await writer.init().then(() => writer.write('t', 'a'));
  await elapse(broker.world, 12_000, 500);
  for (const writer of writers) await writer.write('t', 'b');
  const timedOut = problemsOf(broker.broker).filter(({ code }) => code === 'transaction-timed-out');
  expect(timedOut.map(({ transaction }) => transaction).sort()).toEqual(ids.sort());
});

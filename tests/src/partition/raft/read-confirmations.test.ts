import { ReadConfirmations } from '../../../../src/partition/raft/read-confirmations';

// A read that arrives during a round may have to see records that were committed after the round began.
test('reads that arrive during a round wait for the next one', () => {
  const confirmations = new ReadConfirmations();
  const responses: string[] = [];
  let rounds = 0;
  const node = { readIndex: () => ++rounds > 0 };

  confirmations.add((isConfirmed) => responses.push(`first ${isConfirmed}`));
  confirmations.request(node);
  confirmations.add((isConfirmed) => responses.push(`second ${isConfirmed}`));
  confirmations.request(node);
  expect(rounds).toBe(1);

  confirmations.onReadState(7);
  expect(confirmations.answer(6)).toBe(false);
  expect(responses).toEqual([]);
  expect(confirmations.answer(7)).toBe(true);
  expect(responses).toEqual(['first true']);

  confirmations.request(node);
  confirmations.onReadState(-1);
  confirmations.answer(7);
  expect(responses).toEqual(['first true', 'second false']);
});

test('a node that does not lead confirms nothing', () => {
  const confirmations = new ReadConfirmations();
  const responses: boolean[] = [];
  confirmations.add((isConfirmed) => responses.push(isConfirmed));
  confirmations.request({ readIndex: () => false });
  confirmations.answer(0);
  confirmations.add((isConfirmed) => responses.push(isConfirmed));
  confirmations.failAll();
  expect(responses).toEqual([false, false]);
});

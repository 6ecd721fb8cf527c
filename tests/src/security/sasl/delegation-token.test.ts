import { isExpired } from '../../../../src/security/sasl/delegation-token';

test('a token is over after its end, and after its longest life', () => {
  const token = { id: 't', owner: 'User:a', requester: 'User:a', renewers: [], issuedMs: 0 };
  const at = (endsMs: number, latestMs: number) => isExpired({ ...token, endsMs, latestMs }, 5);
  expect([at(5, 5), at(4, 9), at(9, 4)]).toEqual([false, true, true]);
});

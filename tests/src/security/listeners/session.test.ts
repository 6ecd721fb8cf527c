import { brokersOnly, openSession } from '../../../../src/security/listeners/session';

test('a session on a listener with optional TLS still says that it came from a delegation token', () => {
  const inner = { ...openSession, isByToken: false };
  const session = brokersOnly(inner, { hasTls: true });
  expect(session.isByToken).toBe(false);
  inner.isByToken = true;
  expect(session.isByToken).toBe(true);
});

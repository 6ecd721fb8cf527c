import { OAuthBearerExchange } from '../../../../src/security/sasl/oauth-bearer';
import { bearerMessage } from '../../../support/jwt';

test('a client reads why its token is refused before it fails', () => {
  const first = (fields: string): Buffer => Buffer.from(`n,a=alice,\x01${fields}\x01\x01`);
  const refusing = new OAuthBearerExchange(() => ({ reason: 'old' }));
  const told = refusing.take(first('auth=Bearer abc'));
  expect(told).toMatchObject({ kind: 'goes-on' });
  expect('token' in told && told.token.toString()).toBe('{"status":"invalid_token"}');
  expect(refusing.take(Buffer.from([1]))).toMatchObject({
    kind: 'failed',
    message: '{"status":"invalid_token"}',
    reason: 'old',
  });
  const accepting = () => new OAuthBearerExchange((token) => ({ user: token, endsMs: 5 }));
  expect(accepting().take(first('auth=bearer alice\x01more=x y'))).toMatchObject({
    user: 'alice',
    endsMs: 5,
  });
  expect(accepting().take(first('auth=Bearer bob'))).toMatchObject({ kind: 'failed' });
  expect(accepting().take(Buffer.from('n,,\x01auth=Bearer x'))).toMatchObject({ kind: 'failed' });
  expect(accepting().take(first('auth=Basic x'))).toMatchObject({ kind: 'failed' });
});

test('a client whose token was rejected gets no second attempt', () => {
  const exchange = new OAuthBearerExchange((token) =>
    token === 'good' ? { user: 'alice', endsMs: 5 } : { reason: 'bad' },
  );
  exchange.take(bearerMessage('bad'));
  expect(exchange.take(bearerMessage('good'))).toMatchObject({ kind: 'failed', reason: 'bad' });
});

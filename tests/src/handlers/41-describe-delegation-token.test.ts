import { CreateAclsRequest, CreateAclsResponse, ErrorCode } from '../../../protocol';
import { exchange } from '../../support/sasl';
import { servedVersions } from '../../support/simulated-broker';
import { connectAs, createToken, describeTokens, startWithTokens } from '../../support/tokens';

test('a client sees its own tokens and those that it may renew', async () => {
  const broker = await startWithTokens({
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:root',
  });
  const [alice, bob] = [await connectAs(broker, 'alice'), await connectAs(broker, 'bob')];
  const own = await createToken(broker, alice);
  const shared = await createToken(broker, alice, { renewers: ['bob'] });
  const idsOf = async (client: typeof alice, owners: readonly string[] | null, version?: number) => {
    const { errorCode, tokens } = await describeTokens(broker, client, owners, version);
    expect(errorCode).toBe(0);
    return tokens.map(({ tokenId }) => tokenId).sort();
  };
  const both = [own.tokenId, shared.tokenId].sort();
  for (const version of servedVersions(41)) expect(await idsOf(alice, null, version)).toEqual(both);
  expect(await idsOf(alice, ['alice'])).toEqual(both);
  expect(await idsOf(alice, ['bob'])).toEqual([shared.tokenId]);
  expect(await idsOf(alice, [])).toEqual([]);
  expect(await idsOf(bob, null)).toEqual([shared.tokenId]);
  const [described] = (await describeTokens(broker, bob, null)).tokens;
  expect(described).toMatchObject({
    principalName: 'alice',
    tokenRequesterPrincipalName: 'alice',
    hmac: shared.hmac,
    renewers: [{ principalType: 'User', principalName: 'bob' }],
  });
});

test('without a secret there are none', async () => {
  const broker = await startWithTokens({ 'delegation.token.secret.key': '' });
  const { errorCode } = await describeTokens(broker, await connectAs(broker, 'alice'), null);
  expect(errorCode).toBe(ErrorCode.DELEGATION_TOKEN_AUTH_DISABLED);
});

test('the requester of a token for another owner can list it', async () => {
  const broker = await startWithTokens({
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:bob',
  });
  const [alice, bob] = [await connectAs(broker, 'alice'), await connectAs(broker, 'bob')];
  const mayCreate = { resourceType: 7, resourceName: 'User:carol', resourcePatternType: 3, operation: 13 };
  const creations = [{ ...mayCreate, principal: 'User:alice', host: '*', permissionType: 3 }];
  await exchange(broker.world, bob, [CreateAclsRequest, CreateAclsResponse], 3, { creations });
  const { tokenId } = await createToken(broker, alice, { owner: 'carol' });
  await createToken(broker, bob, { owner: 'carol' });
  for (const owners of [null, ['alice'], ['carol']])
    expect((await describeTokens(broker, alice, owners)).tokens).toMatchObject([{ tokenId }]);
});

import {
  AlterUserScramCredentialsRequest,
  AlterUserScramCredentialsResponse,
  DescribeUserScramCredentialsRequest,
  DescribeUserScramCredentialsResponse,
} from '../../../protocol';
import { startSimulatedBroker } from '../../support/simulated-broker';

test('says which passwords users have, and none of them', async () => {
  const { request } = await startSimulatedBroker();
  const bytes = Buffer.alloc(32, 1);
  const upsertion = { salt: bytes, saltedPassword: bytes };
  const upsertions = [
    { ...upsertion, name: 'alice', mechanism: 1, iterations: 4096 },
    { ...upsertion, name: 'bob', mechanism: 2, iterations: 8192 },
  ];
  await request(AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse, 0, {
    deletions: [],
    upsertions,
  });
  const describe = async (users: readonly string[] | null) => {
    const names = users?.map((name) => ({ name })) ?? null;
    const response = await request(
      DescribeUserScramCredentialsRequest,
      DescribeUserScramCredentialsResponse,
      0,
      {
        users: names,
      },
    );
    return response.results.map(({ user, errorCode, credentialInfos }) => [user, errorCode, credentialInfos]);
  };
  const all = [
    ['alice', 0, [{ mechanism: 1, iterations: 4096 }]],
    ['bob', 0, [{ mechanism: 2, iterations: 8192 }]],
  ];
  expect((await describe(null)).sort()).toEqual(all);
  expect((await describe([])).sort()).toEqual(all);
  expect(await describe(['bob', 'carol', 'dave', 'dave'])).toEqual([
    all[1],
    ['carol', 91, []],
    ['dave', 92, []],
  ]);
});

/** Delegation tokens. Principals are written as `type:name`. Every function throws ResponseError. */
import {
  CreateDelegationTokenRequest,
  CreateDelegationTokenResponse,
  DescribeDelegationTokenRequest,
  DescribeDelegationTokenResponse,
  ErrorCode,
  ExpireDelegationTokenRequest,
  ExpireDelegationTokenResponse,
  RenewDelegationTokenRequest,
  RenewDelegationTokenResponse,
  type ValueOf,
} from '../../../protocol';
import type { Cluster } from '../cluster';
import { check } from '../errors';

export type Token = ValueOf<typeof DescribeDelegationTokenResponse>['tokens'][number];

const SUBJECT = 'Delegation token';

function encodePrincipal(principal: string): Token['renewers'][number] {
  const colon = principal.indexOf(':');
  return { principalType: principal.slice(0, colon), principalName: principal.slice(colon + 1) };
}

/** @param owner  null: the authenticated user. @param maxLifetimeMs  -1: the broker's default. */
export async function createToken(
  cluster: Cluster,
  owner: string | null,
  renewerPrincipals: readonly string[],
  maxLifetimeMs: number,
): Promise<Token> {
  const connection = await cluster.any();
  const exchange = { request: CreateDelegationTokenRequest, response: CreateDelegationTokenResponse };
  if (owner !== null && (connection.versionOf(exchange) ?? 3) < 3)
    check(ErrorCode.UNSUPPORTED_VERSION, SUBJECT, 'The broker cannot create tokens for other users');
  const { principalName = null, principalType = null } = owner === null ? {} : encodePrincipal(owner);
  const renewers = renewerPrincipals.map(encodePrincipal);
  const token = await connection.send(exchange, {
    ownerPrincipalType: principalType,
    ownerPrincipalName: principalName,
    renewers,
    maxLifetimeMs,
  });
  check(token.errorCode, SUBJECT);
  return {
    ...token,
    renewers,
    issueTimestamp: token.issueTimestampMs,
    expiryTimestamp: token.expiryTimestampMs,
    maxTimestamp: token.maxTimestampMs,
  };
}

/** Returns the new expiry time. */
export async function renewToken(cluster: Cluster, hmac: Buffer, renewPeriodMs: number): Promise<number> {
  const { errorCode, expiryTimestampMs } = await (await cluster.any()).send(
    { request: RenewDelegationTokenRequest, response: RenewDelegationTokenResponse },
    { hmac, renewPeriodMs },
  );
  check(errorCode, SUBJECT);
  return expiryTimestampMs;
}

/** Returns the new expiry time. A negative period expires the token at once. */
export async function expireToken(
  cluster: Cluster,
  hmac: Buffer,
  expiryTimePeriodMs: number,
): Promise<number> {
  const { errorCode, expiryTimestampMs } = await (await cluster.any()).send(
    { request: ExpireDelegationTokenRequest, response: ExpireDelegationTokenResponse },
    { hmac, expiryTimePeriodMs },
  );
  check(errorCode, SUBJECT);
  return expiryTimestampMs;
}

/** @param owners  Empty: all tokens that the user may see. */
export async function describeTokens(cluster: Cluster, owners: readonly string[]): Promise<readonly Token[]> {
  const { errorCode, tokens } = await (await cluster.any()).send(
    { request: DescribeDelegationTokenRequest, response: DescribeDelegationTokenResponse },
    { owners: owners.length === 0 ? null : owners.map(encodePrincipal) },
  );
  check(errorCode, SUBJECT);
  return tokens;
}

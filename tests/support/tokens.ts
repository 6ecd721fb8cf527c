/** Delegation tokens as clients of a simulated broker use them. */
import {
  CreateDelegationTokenRequest,
  CreateDelegationTokenResponse,
  DescribeDelegationTokenRequest,
  DescribeDelegationTokenResponse,
  ExpireDelegationTokenRequest,
  ExpireDelegationTokenResponse,
  RenewDelegationTokenRequest,
  RenewDelegationTokenResponse,
} from '../../protocol';
import type { MemoryClient } from './memory-client';
import { exchange, logIn, plainListener } from './sasl';
import { type SimulatedBroker, startSimulatedBroker } from './simulated-broker';

export const HOUR_MS = 3_600_000;
export const tokenSettings = {
  ...plainListener,
  'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256,SCRAM-SHA-512',
  'delegation.token.secret.key': 'shared by all brokers',
  'delegation.token.expiry.time.ms': String(2 * HOUR_MS),
  'delegation.token.max.lifetime.ms': String(5 * HOUR_MS),
  'delegation.token.expiry.check.interval.ms': String(HOUR_MS),
};

export const startWithTokens = (overrides: Readonly<Record<string, string>> = {}): Promise<SimulatedBroker> =>
  startSimulatedBroker({ ...tokenSettings, ...overrides });

export async function connectAs(broker: SimulatedBroker, user: 'alice' | 'bob'): Promise<MemoryClient> {
  const client = await broker.connect();
  const password = { alice: 'secret', bob: 'hidden' }[user];
  await logIn(broker.world, client, { mechanism: 'PLAIN', user, password });
  return client;
}

/** The code of the answer, or null if the connection closed. */
export async function logInWithToken(
  broker: SimulatedBroker,
  { hmac, tokenId }: Pick<CreateDelegationTokenResponse, 'hmac' | 'tokenId'>,
  client?: MemoryClient,
): Promise<number | undefined> {
  const login = { user: tokenId, password: hmac.toString('base64'), isToken: true };
  const connection = client ?? (await broker.connect());
  return (await logIn(broker.world, connection, { mechanism: 'SCRAM-SHA-256', ...login }))?.errorCode;
}

const user = (name: string) => ({ principalType: 'User', principalName: name });

export async function createToken(
  { world }: Pick<SimulatedBroker, 'world'>,
  client: MemoryClient,
  requested: { owner?: string; renewers?: readonly string[]; maxLifetimeMs?: number; version?: number } = {},
): Promise<CreateDelegationTokenResponse> {
  const { maxLifetimeMs = -1, owner, renewers = [], version = 3 } = requested;
  const api = [CreateDelegationTokenRequest, CreateDelegationTokenResponse] as const;
  const response = await exchange(world, client, api, version, {
    ownerPrincipalType: owner === undefined ? null : 'User',
    ownerPrincipalName: owner ?? null,
    renewers: renewers.map(user),
    maxLifetimeMs,
  });
  return response!;
}

export async function renewToken(
  { world }: SimulatedBroker,
  client: MemoryClient,
  hmac: Buffer,
  renewPeriodMs: number,
  version = 2,
): Promise<RenewDelegationTokenResponse> {
  const api = [RenewDelegationTokenRequest, RenewDelegationTokenResponse] as const;
  return (await exchange(world, client, api, version, { hmac, renewPeriodMs }))!;
}

export async function expireToken(
  { world }: SimulatedBroker,
  client: MemoryClient,
  hmac: Buffer,
  expiryTimePeriodMs: number,
  version = 2,
): Promise<ExpireDelegationTokenResponse> {
  const api = [ExpireDelegationTokenRequest, ExpireDelegationTokenResponse] as const;
  return (await exchange(world, client, api, version, { hmac, expiryTimePeriodMs }))!;
}

export async function describeTokens(
  { world }: SimulatedBroker,
  client: MemoryClient,
  owners: readonly string[] | null,
  version = 3,
): Promise<DescribeDelegationTokenResponse> {
  const api = [DescribeDelegationTokenRequest, DescribeDelegationTokenResponse] as const;
  return (await exchange(world, client, api, version, { owners: owners?.map(user) ?? null }))!;
}

/** Sets and removes user passwords. Brokers receive only the derived SCRAM credentials. */
import type { ScramMechanism } from '../../security/sasl/scram';
import type { Cluster } from '../cluster';
import { randomOctets } from '../random';
import { alterCredentials } from './quotas';

const SALT_BYTES = 24;

/** Ordered by their numbers in Kafka's protocol, which start at 1. */
export const passwordMechanisms: readonly ScramMechanism[] = ['SCRAM-SHA-256', 'SCRAM-SHA-512'];

export const mechanismCode = (mechanism: ScramMechanism): number => passwordMechanisms.indexOf(mechanism) + 1;

export const mechanismOf = (code: number): string => passwordMechanisms[code - 1] ?? `mechanism ${code}`;

/** Loaded on first use, because `node:crypto` would slow the start of every command. */
export const loadScram = () => import('../../security/sasl/scram');

export interface SaltedPassword {
  readonly iterations: number;
  readonly salt: Buffer;
  readonly saltedPassword: Buffer;
}

/** Derives the SCRAM salted password, by default with the minimum iteration count and a random salt. */
export async function saltPassword(
  mechanism: ScramMechanism,
  password: string,
  iterations?: number,
  salt = randomOctets(SALT_BYTES),
): Promise<SaltedPassword> {
  const { ITERATIONS_MIN, saltedPassword } = await loadScram();
  const count = iterations ?? ITERATIONS_MIN;
  return { iterations: count, salt, saltedPassword: saltedPassword(mechanism, password, salt, count) };
}

/** @throws ResponseError */
export async function setPassword(
  cluster: Cluster,
  user: string,
  password: string,
  mechanisms: readonly ScramMechanism[],
): Promise<void> {
  // One request per mechanism, since Kafka allows a user only once in a request.
  for (const mechanism of mechanisms) {
    const salted = await saltPassword(mechanism, password);
    const credential = { name: user, mechanism: mechanismCode(mechanism), ...salted };
    await alterCredentials(cluster, { deletions: [], upsertions: [credential] });
  }
}

/** @throws ResponseError */
export async function removePasswords(
  cluster: Cluster,
  user: string,
  codes: readonly number[],
): Promise<void> {
  for (const mechanism of codes)
    await alterCredentials(cluster, { deletions: [{ name: user, mechanism }], upsertions: [] });
}

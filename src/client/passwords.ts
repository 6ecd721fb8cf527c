/** Gives users a password, of which brokers get only what SCRAM needs. */
import type { ScramMechanism } from '../security/sasl/scram';
import type { Cluster } from './cluster';
import { alterCredentials } from './quotas';
import { randomOctets } from './random';

const SALT_BYTES = 24;

/** Their places are their numbers in Kafka's protocol, which begin with 1. */
export const passwordMechanisms: readonly ScramMechanism[] = ['SCRAM-SHA-256', 'SCRAM-SHA-512'];

export const mechanismOf = (code: number): string => passwordMechanisms[code - 1] ?? `mechanism ${code}`;

/** @throws RefusedError */
export async function setPassword(
  cluster: Cluster,
  user: string,
  password: string,
  mechanisms: readonly ScramMechanism[],
): Promise<void> {
  // Loaded here, since it would slow the start of all commands.
  const { ITERATIONS_MIN, saltedPassword } = await import('../security/sasl/scram');
  // One request for each, since Kafka takes a user only once in a request.
  for (const mechanism of mechanisms) {
    const salt = randomOctets(SALT_BYTES);
    const credential = {
      name: user,
      mechanism: passwordMechanisms.indexOf(mechanism) + 1,
      iterations: ITERATIONS_MIN,
      salt,
      saltedPassword: saltedPassword(mechanism, password, salt, ITERATIONS_MIN),
    };
    await alterCredentials(cluster, { deletions: [], upsertions: [credential] });
  }
}

/** @throws RefusedError */
export async function removePasswords(
  cluster: Cluster,
  user: string,
  codes: readonly number[],
): Promise<void> {
  for (const mechanism of codes)
    await alterCredentials(cluster, { deletions: [{ name: user, mechanism }], upsertions: [] });
}

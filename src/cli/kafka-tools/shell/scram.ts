/** Passwords as SCRAM keeps them: brokers do not get to know the text. */
import { randomOctets } from '../../../client/random';

export const mechanisms: Readonly<
  Record<string, { readonly code: number; readonly digest: string; readonly bytes: number }>
> = {
  'SCRAM-SHA-256': { code: 1, digest: 'sha256', bytes: 32 },
  'SCRAM-SHA-512': { code: 2, digest: 'sha512', bytes: 64 },
};

/** The least that brokers take. */
export const ITERATIONS = 4096;

export async function saltedPassword(
  mechanism: string,
  password: string,
  iterations: number,
  salt = randomOctets(24),
): Promise<{ readonly salt: Buffer; readonly saltedPassword: Buffer }> {
  // Loaded here, since it would slow the start of all tools.
  const { pbkdf2Sync } = await import('node:crypto');
  const { bytes, digest } = mechanisms[mechanism]!;
  return { salt, saltedPassword: pbkdf2Sync(password, salt, iterations, bytes, digest) };
}

/**
 * SCRAM (RFC 5802): keys, proofs and messages, for brokers and clients. As in Kafka, passwords are taken as UTF-8
 * without further preparation.
 */
import { createHash, createHmac, pbkdf2, pbkdf2Sync, timingSafeEqual } from 'node:crypto';

export type ScramMechanism = 'SCRAM-SHA-256' | 'SCRAM-SHA-512';

export const scramMechanisms: readonly ScramMechanism[] = ['SCRAM-SHA-256', 'SCRAM-SHA-512'];

export const isScram = (mechanism: string): mechanism is ScramMechanism =>
  (scramMechanisms as readonly string[]).includes(mechanism);

/** The credential that a broker stores instead of the password. */
export interface ScramCredential {
  readonly salt: Buffer;
  readonly storedKey: Buffer;
  readonly serverKey: Buffer;
  readonly iterations: number;
  /** The cluster's key for scram-decoys.ts. Every credential carries it, except those that earlier releases stored. */
  readonly decoyKey?: Buffer;
}

export const ITERATIONS_MIN = 4096;
export const ITERATIONS_MAX = 16_384;

const digestOf = (mechanism: ScramMechanism): string => (mechanism === 'SCRAM-SHA-256' ? 'sha256' : 'sha512');

export const digestSizeBytes = (mechanism: ScramMechanism): number =>
  mechanism === 'SCRAM-SHA-256' ? 32 : 64;

/** Takes some milliseconds, by design. */
export function saltedPassword(
  mechanism: ScramMechanism,
  password: string,
  salt: Uint8Array,
  iterations: number,
): Buffer {
  return pbkdf2Sync(password, salt, iterations, digestSizeBytes(mechanism), digestOf(mechanism));
}

/** `saltedPassword` on Node's thread pool. */
export function saltPasswordInPool(
  mechanism: ScramMechanism,
  password: string,
  { iterations, salt }: Pick<ScramCredential, 'iterations' | 'salt'>,
  done: (error: Error | null, salted: Buffer) => void,
): void {
  pbkdf2(password, salt, iterations, digestSizeBytes(mechanism), digestOf(mechanism), done);
}

export function credentialOf(
  mechanism: ScramMechanism,
  salted: Uint8Array,
  salt: Buffer,
  iterations: number,
): ScramCredential {
  const clientKey = keyed(mechanism, salted, 'Client Key');
  return {
    salt,
    iterations,
    storedKey: createHash(digestOf(mechanism)).update(clientKey).digest(),
    serverKey: keyed(mechanism, salted, 'Server Key'),
  };
}

const keyed = (mechanism: ScramMechanism, key: Uint8Array, text: string): Buffer =>
  createHmac(digestOf(mechanism), key).update(text).digest();

/** The proof of a client that knows the password. */
export function clientProof(mechanism: ScramMechanism, salted: Uint8Array, exchange: string): Buffer {
  const clientKey = keyed(mechanism, salted, 'Client Key');
  const storedKey = createHash(digestOf(mechanism)).update(clientKey).digest();
  return either(clientKey, keyed(mechanism, storedKey, exchange));
}

export function isProven(
  mechanism: ScramMechanism,
  { storedKey }: ScramCredential,
  exchange: string,
  proof: Buffer,
): boolean {
  if (proof.length !== digestSizeBytes(mechanism)) return false;
  const clientKey = either(proof, keyed(mechanism, storedKey, exchange));
  return timingSafeEqual(createHash(digestOf(mechanism)).update(clientKey).digest(), storedKey);
}

/** The signature with which a broker proves that it has the credential. */
export const serverSignature = (
  mechanism: ScramMechanism,
  { serverKey }: Pick<ScramCredential, 'serverKey'>,
  exchange: string,
): Buffer => keyed(mechanism, serverKey, exchange);

const either = (one: Buffer, other: Buffer): Buffer => Buffer.from(one.map((byte, at) => byte ^ other[at]!));

/** Escapes a name for messages, where `,` and `=` are special. */
export const saslName = (name: string): string => name.replaceAll('=', '=3D').replaceAll(',', '=2C');

export const plainName = (text: string): string => text.replaceAll('=2C', ',').replaceAll('=3D', '=');

export interface ClientFirst {
  readonly authorizationId: string;
  readonly user: string;
  readonly nonce: string;
  readonly extensions: ReadonlyMap<string, string>;
  /** The part that proofs cover. */
  readonly bare: string;
}

const clientFirstPattern =
  /^n,(?:a=((?:[^=,]|=2C|=3D)+))?,((?:m=[^,]+,)?n=((?:[^=,]|=2C|=3D)+),r=([\x21-\x2b\x2d-\x7e]+)((?:,[A-Za-z]+=[^,]+)*))$/;

/** null: malformed, or with channel binding. */
export function parseClientFirst(message: Buffer): ClientFirst | null {
  const match = clientFirstPattern.exec(message.toString('utf8'));
  if (match === null) return null;
  const [, authorizationId, bare, name, nonce, extensions] = match;
  const pairs = extensions!.split(',').slice(1);
  return {
    authorizationId: plainName(authorizationId ?? ''),
    user: plainName(name!),
    nonce: nonce!,
    extensions: new Map(pairs.map((pair) => pair.split('=', 2) as [string, string])),
    bare: bare!,
  };
}

export interface ClientFinal {
  readonly nonce: string;
  readonly proof: Buffer;
  readonly withoutProof: string;
}

const clientFinalPattern =
  /^(c=[A-Za-z0-9/+]*={0,2},r=([^,]+)(?:,[A-Za-z]+=[^,]+)*),p=([A-Za-z0-9/+]+={0,2})$/;

/** null: malformed. */
export function parseClientFinal(message: Buffer): ClientFinal | null {
  const match = clientFinalPattern.exec(message.toString('utf8'));
  if (match === null) return null;
  return { withoutProof: match[1]!, nonce: match[2]!, proof: Buffer.from(match[3]!, 'base64') };
}

export interface ServerFirst {
  readonly nonce: string;
  readonly salt: Buffer;
  readonly iterations: number;
}

const serverFirstPattern = /^r=([^,]+),s=([A-Za-z0-9/+]+={0,2}),i=(\d{1,9})(?:,.*)?$/;

/** null: malformed. */
export function parseServerFirst(message: Buffer): ServerFirst | null {
  const match = serverFirstPattern.exec(message.toString('utf8'));
  if (match === null) return null;
  return { nonce: match[1]!, salt: Buffer.from(match[2]!, 'base64'), iterations: Number(match[3]) };
}

export const serverFirstText = ({ nonce, salt, iterations }: ServerFirst): string =>
  `r=${nonce},s=${salt.toString('base64')},i=${iterations}`;

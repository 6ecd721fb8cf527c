/**
 * Credentials for users that do not exist. SCRAM sends salt and iteration count before the client has proven
 * anything, so a decoy must look like the real ones, and be the same on every listener and broker and after a restart.
 */
import { createHash, createHmac } from 'node:crypto';
import type { Random } from '../../host/host';
import { digestSizeBytes, ITERATIONS_MIN, type ScramCredential, type ScramMechanism } from './scram';

/** By user name. A changed set of users is another object. */
export type ScramUsers = ReadonlyMap<
  string,
  { readonly credentials: ReadonlyMap<ScramMechanism, ScramCredential> }
>;

export const DECOY_KEY_BYTES = 32;

/** What an observer can tell about the tool that made a credential. */
interface Shape {
  readonly iterations: number;
  /** `kafka`: 130 random bits in base 36, as Kafka's tools write them. */
  readonly form: 'kafka' | 'hex' | 'text' | 'binary';
  /** 0 for `kafka`, whose length varies. */
  readonly sizeBytes: number;
}

/** The shape that `pyralog user add` produces. */
const DEFAULT_SHAPE: Shape = { iterations: ITERATIONS_MIN, form: 'binary', sizeBytes: 24 };
const TOKEN_SHAPE: Shape = { iterations: ITERATIONS_MIN, form: 'binary', sizeBytes: 16 };
/** Bounds the work of one login. */
const SHAPES_MAX = 32;
const LETTERS = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789';

/** The cluster's key for decoys; null until a credential has been stored with one. */
export function decoyKeyOf(users: ScramUsers): Buffer | null {
  for (const { credentials } of users.values()) {
    for (const { decoyKey } of credentials.values()) if (decoyKey !== undefined) return decoyKey;
  }
  return null;
}

export class ScramDecoys {
  readonly #random: Pick<Random, 'bytes'>;
  readonly #users: () => ScramUsers | undefined;
  /** Used while the cluster has no key. */
  #ownKey: Buffer | null = null;
  #surveyed: ScramUsers | undefined;
  #clusterKey: Buffer | null = null;
  readonly #shapes = new Map<ScramMechanism, readonly Shape[]>();

  constructor(random: Pick<Random, 'bytes'>, users: () => ScramUsers | undefined = () => undefined) {
    this.#random = random;
    this.#users = users;
  }

  /** No proof matches it. */
  credentialOf(mechanism: ScramMechanism, name: string, isToken: boolean): ScramCredential {
    this.#survey();
    this.#ownKey ??= this.#random.bytes(DECOY_KEY_BYTES);
    const seed = createHmac('sha256', this.#clusterKey ?? this.#ownKey)
      .update(`${mechanism} ${isToken} ${name}`)
      .digest();
    const shape = isToken ? TOKEN_SHAPE : chosen(this.#shapes.get(mechanism) ?? [DEFAULT_SHAPE], seed);
    const key = Buffer.alloc(digestSizeBytes(mechanism));
    return { salt: saltOf(shape, seed), iterations: shape.iterations, storedKey: key, serverKey: key };
  }

  #survey(): void {
    const users = this.#users();
    if (users === undefined || users === this.#surveyed) return;
    this.#surveyed = users;
    this.#clusterKey = decoyKeyOf(users);
    const found = new Map<ScramMechanism, Map<string, Shape>>();
    for (const { credentials } of users.values()) {
      for (const [mechanism, credential] of credentials) {
        const shape = shapeOf(credential);
        found.set(mechanism, (found.get(mechanism) ?? new Map()).set(idOf(shape), shape));
      }
    }
    this.#shapes.clear();
    for (const [mechanism, shapes] of found) {
      const ids = [...shapes.keys()].sort().slice(0, SHAPES_MAX);
      this.#shapes.set(
        mechanism,
        ids.map((id) => shapes.get(id)!),
      );
    }
  }
}

const idOf = ({ form, iterations, sizeBytes }: Shape): string => `${form} ${sizeBytes} ${iterations}`;

function shapeOf({ iterations, salt }: ScramCredential): Shape {
  const text = salt.toString('latin1');
  const sizeBytes = salt.length;
  if (/^[0-9a-f]+$/.test(text)) return { iterations, form: 'hex', sizeBytes };
  if (/^[0-9a-z]{22,26}$/.test(text)) return { iterations, form: 'kafka', sizeBytes: 0 };
  return { iterations, form: /^[ -~]+$/.test(text) ? 'text' : 'binary', sizeBytes };
}

const derived = (seed: Buffer, label: string, outputLength: number): Buffer =>
  createHash('shake256', { outputLength }).update(seed).update(label).digest();

/** Rendezvous hashing: most names keep their shape when a user with a new one is added. */
function chosen(shapes: readonly Shape[], seed: Buffer): Shape {
  const weights = shapes.map((shape) => derived(seed, idOf(shape), 4).readUInt32BE());
  return shapes[weights.indexOf(Math.max(...weights))]!;
}

function saltOf({ form, sizeBytes }: Shape, seed: Buffer): Buffer {
  const bytes = derived(seed, 'salt', Math.max(17, sizeBytes));
  if (form === 'kafka') return Buffer.from((BigInt(`0x${bytes.toString('hex')}`) >> 6n).toString(36));
  if (form === 'hex') return Buffer.from(bytes.toString('hex').slice(0, sizeBytes));
  const salt = bytes.subarray(0, sizeBytes);
  return form === 'binary'
    ? salt
    : Buffer.from(salt.map((byte) => LETTERS.charCodeAt(byte % LETTERS.length)));
}

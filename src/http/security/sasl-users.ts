/**
 * The users of a Kafka listener as HTTP users. Each check is a SASL exchange with the listener's own mechanism, so HTTP
 * accepts exactly the credentials that Kafka clients can use, and an unknown user costs as much as a wrong password.
 */
import type { Exchange, Step } from '../../security/sasl/exchange';
import type { Mechanism } from '../../security/sasl/mechanisms';
import {
  clientProof,
  parseServerFirst,
  type ScramMechanism,
  saltPasswordInPool,
  saslName,
  scramMechanisms,
} from '../../security/sasl/scram';
import type { UserSource, Verification } from './authenticator';
import { FairQueue } from './fair-queue';

const WAITING_MAX = 1024;
const WAITING_PER_ADDRESS_MAX = 128;

/** @param version  See `UserSource`. */
export function saslUsers(mechanisms: ReadonlyMap<string, Mechanism>, version: () => unknown): UserSource {
  const plain = mechanisms.get('PLAIN');
  const oauth = mechanisms.get('OAUTHBEARER');
  const scram = scramMechanisms.filter((name) => mechanisms.has(name));
  // Disk I/O uses the same thread pool, so a port hashes one password at a time.
  const hashing = new FairQueue(WAITING_MAX, WAITING_PER_ADDRESS_MAX);

  async function verifyPassword(user: string, password: string, address: string): Promise<Verification> {
    const result = plain && resultOf(await send(plain.begin(), `\0${user}\0${password}`));
    if (result !== undefined && ('user' in result || scram.length === 0)) return result;
    const hashed = await hashing.run(address, async () => {
      let last: Verification | null = null;
      for (const name of scram) {
        last = await verifyScram(mechanisms.get(name)!.begin(), name, user, password);
        if ('user' in last) break;
      }
      return last;
    });
    return hashed ?? { isBusy: true };
  }

  const verifyToken = async (token: string): Promise<Verification> =>
    resultOf(await send(oauth!.begin(), `n,,\x01auth=Bearer ${token}\x01\x01`));

  return {
    version,
    ...(plain !== undefined || scram.length > 0 ? { verifyPassword } : {}),
    ...(oauth !== undefined ? { verifyToken } : {}),
  };
}

async function verifyScram(
  exchange: Exchange,
  mechanism: ScramMechanism,
  user: string,
  password: string,
): Promise<Verification> {
  // The messages never leave the process, so the client's nonce need not be random.
  const first = `n=${saslName(user)},r=http`;
  const step = await send(exchange, `n,,${first}`);
  if (step.kind !== 'goes-on') return resultOf(step);
  const challenge = parseServerFirst(step.token)!;
  const salted = await new Promise<Buffer>((resolve, reject) =>
    saltPasswordInPool(mechanism, password, challenge, (error, key) =>
      error ? reject(error) : resolve(key),
    ),
  );
  const final = `c=biws,r=${challenge.nonce}`;
  const proof = clientProof(mechanism, salted, `${first},${step.token},${final}`);
  return resultOf(await send(exchange, `${final},p=${proof.toString('base64')}`));
}

function send(exchange: Exchange, message: string): Promise<Step> {
  const step = exchange.take(Buffer.from(message));
  return typeof step === 'function' ? new Promise(step) : Promise.resolve(step);
}

function resultOf(step: Step): Verification {
  if (step.kind === 'done') return { user: step.user, endsMs: step.endsMs };
  if (step.kind === 'undecided') return { undecided: step.reason };
  return { failure: step.kind === 'failed' ? step.reason : (step.rejection ?? 'the exchange is incomplete') };
}

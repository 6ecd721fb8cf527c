/**
 * Clients that never log in send damaged frames to a whole broker. Nothing but the login is served to them, each takes
 * little memory, and who falls silent is closed. A seed always gives the same frames.
 */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { encodeRequest, SaslAuthenticateRequest, SaslHandshakeRequest } from '../../protocol';
import { type RunningBroker, startBroker } from '../../src/broker/broker';
import { defaultBrokerConfig } from '../../src/config/broker-config';
import { handlers } from '../../src/handlers';
import type { Network, Stream, StreamHandler } from '../../src/host/host';
import { anonymous } from '../../src/security/principal';
import { clientExchange } from '../../src/security/sasl/client';
import type { Connection } from '../../src/server/connection';
import { createServer } from '../../src/server/server';
import type { VectorSet } from '../oracle/vectors';
import { createWorld, SimulatedMachine, type World } from '../sim/host';
import { SeededRandom } from '../sim/random';
import { lineLogger, replicasPerTurn } from '../support/fixtures';
import { elapseUntil } from '../support/memory-client';
import { plainListener } from '../support/sasl';
import { loadCorpus } from './corpus';
import { mutate } from './mutate';

export interface UnauthenticatedReport {
  readonly frames: number;
  readonly connections: number;
  readonly answers: number;
  readonly sizeBytesPerConnectionMax: number;
  readonly problems: readonly string[];
}

/** What one connection may take. */
export const UNAUTHENTICATED_SIZE_BYTES_MAX = 64 * 1024;

const IDLE_MS = 10_000;
const AT_ONCE = 200;
const settings = {
  ...plainListener,
  'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256,SCRAM-SHA-512',
  'connection.failed.authentication.delay.ms': '0',
  'journal.file.bytes': '1048576',
  'connections.max.idle.ms': String(IDLE_MS),
};

/** Login, versions, and what only known clients may ask. */
const LOGIN_KEYS: readonly number[] = [17, 18, 36];

const SIZES: readonly number[] = [-1, 0, 7, 65_536, 65_537, 524_288, 2 ** 31 - 1];

function framed(payload: Buffer, sizeBytes = payload.length): Buffer {
  const size = Buffer.alloc(4);
  size.writeInt32BE(sizeBytes);
  return Buffer.concat([size, payload]);
}

const header = { correlationId: 1, clientId: 'stranger' };
const handshakes = ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512', 'OTHER'].flatMap((mechanism) =>
  [0, 1].map((version) => Buffer.concat(encodeRequest(SaslHandshakeRequest, version, header, { mechanism }))),
);
/** The passwords are wrong, and no mutation finds the right one. */
const tokens = ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512'].flatMap((mechanism) => {
  const { first } = clientExchange({ mechanism, user: 'alice', password: 'wrong' }, 'nonce');
  return [
    framed(first),
    Buffer.concat(encodeRequest(SaslAuthenticateRequest, 2, header, { authBytes: first })),
  ];
});

/** What one client sends: mostly a login that begins well, and then goes wrong. */
function* framesOf(random: SeededRandom, others: readonly Buffer[]): Iterable<Buffer> {
  if (random.chance(0.8)) yield random.pick(handshakes);
  for (;;) {
    const frame = random.pick(random.chance(0.7) ? [...handshakes, ...tokens] : others);
    if (random.chance(0.3)) yield frame;
    else {
      const payload = mutate(random, frame.subarray(4), random.pick(others));
      yield framed(payload, random.chance(0.9) ? payload.length : random.pick(SIZES));
    }
  }
}

/** A connection whose other end is this test. */
class UnauthenticatedClient implements Stream {
  readonly remoteAddress = '192.0.2.1';
  readonly remotePort = 1;
  readonly localAddress = '192.0.2.2';
  readonly localPort = 9092;
  readonly peerCertificate = null;
  answers = 0;
  isClosed = false;
  #isPaused = false;
  #handler: StreamHandler | null = null;

  constructor(readonly id: number) {}

  open(accept: (stream: Stream) => StreamHandler | null): void {
    this.#handler = accept(this);
  }

  /** Returns how much was read: less when the broker reads no more for now, or has closed. */
  send(bytes: Buffer): number {
    let at = 0;
    while (at < bytes.length && !this.isClosed && !this.#isPaused) {
      const into = this.#handler!.readBuffer();
      const sizeBytes = Math.min(into.length, bytes.length - at);
      into.set(bytes.subarray(at, at + sizeBytes));
      this.#handler!.onData(sizeBytes);
      at += sizeBytes;
    }
    return at;
  }

  write(_buffers: readonly Uint8Array[], written: () => void): void {
    this.answers++;
    setImmediate(written);
  }

  pauseReading(): void {
    this.#isPaused = true;
  }

  resumeReading(): void {
    this.#isPaused = false;
  }

  end(): void {
    this.destroy();
  }

  destroy(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    setImmediate(() => this.#handler?.onClose(null));
  }
}

interface Target {
  readonly broker: RunningBroker;
  readonly world: World;
  /** API keys of requests that reached a handler. */
  readonly served: ReadonlySet<number>;
  accept(stream: Stream): StreamHandler | null;
}

/** A whole broker; only its listener is not one of a network. */
async function startTarget(seed: number, lines: string[]): Promise<Target> {
  const world = createWorld(seed);
  const { host } = new SimulatedMachine(world);
  const served = new Set<number>();
  const watched = handlers.map((handler) => ({
    ...handler,
    handle: (...given: Parameters<typeof handler.handle>) => {
      served.add(handler.apiKey);
      return handler.handle(...given);
    },
  }));
  let accept: Target['accept'] = () => null;
  const listen: Network['listen'] = (at, accepting, done) => {
    accept = accepting;
    done(null, { ...at, port: 9092, replaceTls() {}, close: (closed) => closed() });
  };
  let broker: RunningBroker | null = null;
  void startBroker({
    host: { ...host, network: { ...host.network, listen } },
    config: defaultBrokerConfig(settings),
    logger: lineLogger(lines),
    replicasPerTurn,
    server: (services) => createServer(services, watched),
  }).then((running) => {
    broker = running;
  });
  await elapseUntil(world, () => broker !== null);
  return { broker: broker!, world, served, accept };
}

export async function runUnauthenticated(
  seed: number,
  framesMax: number,
  set: VectorSet,
): Promise<UnauthenticatedReport> {
  const random = new SeededRandom(seed);
  const others = loadCorpus(set).request.map(({ bytes }) => framed(bytes));
  const lines: string[] = [];
  const { accept, broker, served, world } = await startTarget(seed, lines);
  const { counters, metadata } = broker.services;
  const endOffset = metadata.image.endOffset;
  const problems = new Set<string>();
  let [frames, connections, answers, sizeBytesPerConnectionMax] = [0, 0, 0, 0];
  const before = heldSizeBytes();
  while (frames < framesMax && problems.size === 0) {
    const outsiders = Array.from({ length: AT_ONCE }, () => new UnauthenticatedClient(++connections));
    for (const outsider of outsiders) {
      outsider.open(accept);
      for (const frame of framesOf(random, others)) {
        if (outsider.isClosed || random.chance(0.05)) break;
        frames++;
        for (let at = 0; at < frame.length && !outsider.isClosed;) {
          const piece = frame.subarray(at, at + 1 + random.below(random.chance(0.5) ? 20 : 100_000));
          if (outsider.send(piece) < piece.length) break;
          at += piece.length;
        }
        // What it sends next may depend on the answer.
        if (random.chance(0.5)) await turn(world, 0);
      }
    }
    await turn(world, 1_000);
    const perConnection = Math.round((heldSizeBytes() - before) / AT_ONCE);
    sizeBytesPerConnectionMax = Math.max(sizeBytesPerConnectionMax, perConnection);
    for (const connection of counters.connections as Iterable<Pick<Connection, 'info'>>)
      if (connection.info.session.principal !== anonymous) problems.add('a stranger is logged in');
    for (const outsider of outsiders) answers += outsider.answers;
    for (const key of served) if (!LOGIN_KEYS.includes(key)) problems.add(`API key ${key} was served`);
    if (metadata.image.endOffset !== endOffset) problems.add('the metadata has changed');
    // Those that are still open say nothing more.
    await turn(world, 2 * IDLE_MS);
    if (outsiders.some(({ isClosed }) => !isClosed)) problems.add('a silent client is kept');
    // A line for each stranger would make every collection longer than the last.
    lines.length = 0;
  }
  return { frames, connections, answers, sizeBytesPerConnectionMax, problems: [...problems] };
}

setFlagsFromString('--expose-gc');
const collectGarbage = runInNewContext('gc') as () => void;

/** Without the frames that this test has made. */
function heldSizeBytes(): number {
  collectGarbage();
  return process.memoryUsage().arrayBuffers;
}

async function turn(world: World, durationMs: number): Promise<void> {
  world.scheduler.advance(durationMs);
  await new Promise((over) => setImmediate(over));
}

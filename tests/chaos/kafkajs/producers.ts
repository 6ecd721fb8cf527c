/** KafkaJS producers on their defaults, in the ways in which applications call `send()`. */
import { setTimeout as pause } from 'node:timers/promises';
import { CompressionTypes, Kafka, logLevel, Partitioners, type Producer } from 'kafkajs';

export const WIDE_TOPIC = 'wide';
/** It has one partition. */
export const NARROW_TOPIC = 'narrow';

interface Pace {
  readonly name: string;
  readonly recordCount: number;
  /** Independent loops that share the producer. */
  readonly loopCount: number;
  readonly pauseMs: number;
  /** False: the next call is made on time, whether or not the last one has finished. */
  readonly isAwaited: boolean;
  readonly topic?: string;
  readonly isCompressed?: boolean;
  /** A transaction divides its records between this many calls, one after the other. */
  readonly sendCount?: number;
}

export interface Kind {
  readonly name: string;
  readonly pace: Pace;
  readonly hasKeys: boolean;
  readonly guarantee: 'plain' | 'idempotent' | 'transactional';
}

/** No multiple of the partitions, so that a retry without keys chooses other partitions. */
const BATCH = 13;
const batches = { name: 'batches', recordCount: BATCH, loopCount: 1, pauseMs: 100, isAwaited: true };
const timed = { name: 'timed batches', recordCount: BATCH, loopCount: 1, pauseMs: 60, isAwaited: false };
const PACES: readonly Pace[] = [
  batches,
  { name: 'overlapping batches', recordCount: BATCH, loopCount: 3, pauseMs: 150, isAwaited: true },
  timed,
  { name: 'overlapping records', recordCount: 1, loopCount: 4, pauseMs: 100, isAwaited: true },
  { name: 'timed records', recordCount: 1, loopCount: 1, pauseMs: 30, isAwaited: false },
];
/** To save CPU time, they pause like the others except during a stop. */
const UNPAUSED: readonly Pace[] = [
  { ...batches, name: 'unpaused batches', pauseMs: 0 },
  { ...batches, name: 'unpaused records', recordCount: 1, pauseMs: 0 },
  { ...batches, name: 'unpaused, one partition', recordCount: 1, pauseMs: 0, topic: NARROW_TOPIC },
];
/** A timed loop skips its call while this many are unfinished. */
const UNFINISHED_MAX = 8;

function kindOf(pace: Pace, hasKeys: boolean, guarantee: Kind['guarantee']): Kind {
  return { name: `${pace.name}, ${hasKeys ? 'keys' : 'no keys'}, ${guarantee}`, pace, hasKeys, guarantee };
}

export const KINDS: readonly Kind[] = [
  ...PACES.flatMap((pace) =>
    [true, false].flatMap((hasKeys) => [kindOf(pace, hasKeys, 'plain'), kindOf(pace, hasKeys, 'idempotent')]),
  ),
  ...UNPAUSED.map((pace) => kindOf(pace, true, 'plain')),
  kindOf({ ...batches, name: 'gzip batches', isCompressed: true }, true, 'idempotent'),
  kindOf({ ...timed, name: 'gzip timed batches', isCompressed: true }, false, 'plain'),
  kindOf({ ...batches, name: 'gzip unpaused batches', isCompressed: true, pauseMs: 0 }, true, 'plain'),
  kindOf(batches, true, 'transactional'),
  kindOf({ ...batches, name: 'unpaused batches', pauseMs: 0 }, false, 'transactional'),
  kindOf({ ...batches, name: 'gzip, three calls', isCompressed: true, sendCount: 3 }, true, 'transactional'),
];

export interface Send {
  readonly values: readonly string[];
  /** The event during which the call has ended. */
  readonly event: string;
  readonly error: Error | null;
  readonly tookMs: number;
}

/** One KafkaJS producer, with its calls in progress. */
interface Instance {
  readonly producer: Producer;
  readonly connected: Promise<void>;
  readonly calls: Set<Promise<void>>;
}

/** An application, which replaces its producer after an error. */
export class Application {
  readonly sends: Send[] = [];
  readonly #kafka: Kafka;
  readonly #id: string;
  readonly #currentEvent: () => string;
  readonly #loops: Promise<void>[];
  readonly #retiring: Promise<void>[] = [];
  #instance: Instance;
  #recordCount = 0;
  #isStopping = false;

  constructor(
    readonly kind: Kind,
    brokers: readonly string[],
    currentEvent: () => string,
  ) {
    this.#id = `producer-${KINDS.indexOf(kind)}`;
    this.#kafka = new Kafka({ clientId: this.#id, brokers: [...brokers], logLevel: logLevel.NOTHING });
    this.#currentEvent = currentEvent;
    this.#instance = this.#newInstance();
    this.#loops = Array.from({ length: kind.pace.loopCount }, () => this.#loop());
  }

  /** Resolves when the calls that are in progress now have ended. */
  async settle(): Promise<void> {
    await Promise.all([...this.#instance.calls, ...this.#retiring]);
  }

  async stop(): Promise<void> {
    this.#isStopping = true;
    await Promise.all(this.#loops);
    await retire(this.#instance);
    await Promise.all(this.#retiring);
  }

  #newInstance(): Instance {
    const { guarantee } = this.kind;
    const producer = this.#kafka.producer({
      createPartitioner: Partitioners.DefaultPartitioner,
      idempotent: guarantee !== 'plain',
      ...(guarantee === 'transactional' ? { transactionalId: this.#id } : {}),
    });
    return { producer, connected: producer.connect(), calls: new Set() };
  }

  async #loop(): Promise<void> {
    const { isAwaited, pauseMs } = this.kind.pace;
    while (!this.#isStopping) {
      const instance = this.#instance;
      if (instance.calls.size < UNFINISHED_MAX) {
        const call: Promise<void> = this.#call(instance).then(() => void instance.calls.delete(call));
        instance.calls.add(call);
        if (isAwaited) await call;
      }
      const meanMs = pauseMs === 0 && this.#currentEvent() !== 'stop' ? batches.pauseMs : pauseMs;
      if (meanMs > 0) await pause(meanMs * (0.5 + Math.random()));
    }
  }

  async #call(instance: Instance): Promise<void> {
    const values = Array.from(
      { length: this.kind.pace.recordCount },
      () => `${this.#id} ${this.#recordCount++}`,
    );
    const startMs = performance.now();
    const note = (error: Error | null): void =>
      void this.sends.push({
        values,
        event: this.#currentEvent(),
        error,
        tookMs: performance.now() - startMs,
      });
    try {
      await instance.connected;
      await this.#send(instance.producer, values);
      note(null);
    } catch (error) {
      note(error as Error);
      if (instance !== this.#instance || this.#isStopping) return;
      this.#instance = this.#newInstance();
      // The next call reports a failure to connect.
      this.#instance.connected.catch(() => {});
      this.#retiring.push(retire(instance));
    }
  }

  async #send(producer: Producer, values: readonly string[]): Promise<void> {
    const { guarantee, hasKeys, pace } = this.kind;
    const messages = values.map((value) => ({ key: hasKeys ? value : null, value }));
    const transaction = guarantee === 'transactional' ? await producer.transaction() : null;
    const { isCompressed, sendCount = 1, topic = WIDE_TOPIC } = pace;
    const compression = isCompressed ? CompressionTypes.GZIP : CompressionTypes.None;
    for (let call = 0; call < sendCount; call++) {
      const own = messages.filter((_, at) => at % sendCount === call);
      await (transaction ?? producer).send({ topic, compression, messages: own });
    }
    await transaction?.commit();
  }
}

async function retire({ calls, producer }: Instance): Promise<void> {
  await Promise.all(calls);
  await producer.disconnect();
}

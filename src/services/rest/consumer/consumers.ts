/**
 * The consumer instances of this broker, and the way to those of the others. An instance's name is private to the
 * principal that created it.
 */
import { randomOctets } from '../../../client/random';
import type { Delivery } from '../../../http/api';
import { Shares } from '../../../http/shares';
import { type Caller, principalText } from '../../../security/principal';
import type { RestContext } from '../context';
import { RestError, RestErrorCode, restErrorOf } from '../errors';
import {
  Instance,
  type InstanceConfig,
  type InstanceInput,
  type InstanceRequest,
  type InstanceResponse,
  isOperation,
  JOIN_WAIT_MS,
  type Requester,
} from './instance';
import { type PageResources, READ_TIMEOUT_MS_MAX } from './page';

/** A message is a line of JSON, followed by the body of the HTTP request or response. */
type PeerRequest =
  | { readonly kind: 'find'; readonly key: string }
  /** `cancel` means that the client is gone, or that the response was lost. */
  | { readonly kind: 'cancel' | 'arrived' | 'overdue'; readonly key: string; readonly id: string }
  | {
      readonly kind: 'run';
      readonly key: string;
      readonly id: string;
      readonly request: InstanceRequest;
      /** Only release 0.9.0 reads it. Without it, that release counts a response as arrived at once. */
      readonly reportsDelivery: true;
    };

type PeerResponse =
  | { readonly kind: 'absent' | 'present' }
  | { readonly kind: 'failed'; readonly errorCode: number; readonly message: string }
  | {
      readonly kind: 'done';
      readonly hasText: boolean;
      readonly contentType: string | undefined;
      readonly awaitsDelivery?: boolean;
    };

const FIND_TIMEOUT_MS = 5_000;
/** The memory of a subscription or assignment, for each byte of its JSON. */
const STATE_FACTOR = 8;
const KNOWN_OWNERS_MAX = 1_024;
const WATCHED_READS_MAX = 64;

const toMessage = (head: PeerRequest | PeerResponse, body: Buffer | string = ''): Buffer =>
  Buffer.concat([Buffer.from(`${JSON.stringify(head)}\n`), Buffer.from(body)]);

function fromMessage<Head>(message: Buffer): readonly [Head, Buffer] {
  const end = message.indexOf('\n');
  return [JSON.parse(message.toString('utf8', 0, end)), message.subarray(end + 1)];
}

export const instanceKey = ({ principal }: Caller, group: string, name: string): string =>
  JSON.stringify([principal.type, principal.name, group, name]);

interface Entry {
  readonly instance: Instance;
  readonly principal: string;
  /** For its largest subscription or assignment. */
  stateBytes: number;
  readonly timer: NodeJS.Timeout;
  /** The ids of forwarded requests whose clients are still waiting. */
  readonly forwarded: Set<string>;
  /** The last forwarded reads that returned records, by their ids; oldest first. */
  readonly watched: Map<string, (delivery: Delivery) => void>;
}

export class Consumers {
  readonly #context: RestContext;
  readonly #entries = new Map<string, Entry>();
  readonly #instances = new Shares(() => this.#context.settings.consumersMax);
  readonly #stateBytes = new Shares(() => this.#context.memory.sharedBytesMax);
  readonly #closing = new Set<Promise<unknown>>();
  /** Node ids by instance key; oldest first. */
  readonly #owners = new Map<string, number>();
  #isClosed = false;

  constructor(
    context: RestContext,
    private readonly pages: PageResources,
  ) {
    this.#context = context;
    context.peers?.onRequest((message) => this.#servePeer(message));
  }

  /** @param isNameUnique  The name is random, so the other brokers need not be asked. */
  async create(
    caller: Caller,
    group: string,
    name: string,
    config: InstanceConfig,
    isNameUnique: boolean,
  ): Promise<void> {
    const key = instanceKey(caller, group, name);
    const { consumersMax, instanceTimeoutMs } = this.#context.settings;
    const exists = new RestError(
      RestErrorCode.INSTANCE_EXISTS,
      `Group ${group} already has an instance named ${name}`,
    );
    if (this.#isClosed) throw new RestError(RestErrorCode.UNAVAILABLE, 'The server is shutting down');
    if (this.#entries.has(key)) throw exists;
    const principal = principalText(caller.principal);
    if (!this.#instances.maybeTake(principal)) {
      const message = `There are already ${consumersMax} consumer instances (rest.consumers.max); delete unused ones`;
      throw new RestError(RestErrorCode.TOO_MANY_REQUESTS, message);
    }
    const instance = new Instance(this.#context, this.pages, caller, group, config);
    const expire = (): void => void (instance.requestCount === 0 && this.#delete(key));
    // Clients often vanish without deleting their instances. Each request restarts the timer when it ends.
    const timer = setTimeout(expire, instanceTimeoutMs).unref();
    // Added first, so that two brokers cannot both succeed.
    this.#entries.set(key, {
      instance,
      principal,
      stateBytes: 0,
      timer,
      watched: new Map(),
      forwarded: new Set(),
    });
    if (isNameUnique || (await this.#findOwner(key).catch(() => null)) === null) return;
    await this.#delete(key);
    throw exists;
  }

  /** Runs the request on the broker that has the instance. */
  async run(
    key: string,
    request: InstanceRequest,
    body: Buffer,
    signal: AbortSignal,
    requester: Requester,
  ): Promise<InstanceResponse> {
    if (this.#entries.has(key))
      return this.#runHere(key, {
        ...request,
        ...requester,
        body,
        isForwarded: false,
        isCancelled: () => signal.aborted,
      });
    const known = this.#owners.get(key);
    let response =
      known === undefined ? null : await this.#forward(known, key, request, body, signal, requester);
    if (response === null) {
      this.#owners.delete(key);
      const owner = await this.#findOwner(key);
      if (owner !== null) response = await this.#forward(owner, key, request, body, signal, requester);
    }
    if (response !== null) return response;
    const message =
      'The consumer instance does not exist; it may have expired, or its broker may have stopped';
    throw new RestError(RestErrorCode.INSTANCE_NOT_FOUND, message);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    for (const key of this.#entries.keys()) void this.#delete(key);
    await Promise.all(this.#closing);
  }

  async #runHere(key: string, input: InstanceInput): Promise<InstanceResponse> {
    const entry = this.#entries.get(key)!;
    if (input.operation === 'delete') return this.#delete(key).then(() => ({ text: null }));
    if (input.operation === 'assign' || input.operation === 'subscribe')
      this.#growState(entry, STATE_FACTOR * input.body.length);
    try {
      return await entry.instance.run(input.operation, input);
    } finally {
      if (this.#entries.get(key) === entry) entry.timer.refresh();
    }
  }

  #growState(entry: Entry, bytes: number): void {
    if (bytes <= entry.stateBytes) return;
    if (!this.#stateBytes.maybeTake(entry.principal, bytes - entry.stateBytes)) {
      const message = `The subscriptions and assignments of all instances exceed the limit of ${this.#stateBytes.limit()} bytes of memory; delete unused instances`;
      throw new RestError(RestErrorCode.TOO_MANY_REQUESTS, message);
    }
    entry.stateBytes = bytes;
  }

  async #delete(key: string): Promise<void> {
    const entry = this.#entries.get(key);
    if (entry === undefined) return;
    this.#entries.delete(key);
    this.#instances.release(entry.principal);
    this.#stateBytes.release(entry.principal, entry.stateBytes);
    clearTimeout(entry.timer);
    const closing = entry.instance.handover.wait().then(() => entry.instance.consumer.close());
    this.#closing.add(closing);
    await closing;
    this.#closing.delete(closing);
  }

  /** null: no broker that is up has the instance. */
  async #findOwner(key: string): Promise<number | null> {
    const nodeIds = this.#context.peers?.nodeIds() ?? [];
    const results = nodeIds.map(async (nodeId) => {
      const response = await this.#send(nodeId, { kind: 'find', key }, FIND_TIMEOUT_MS);
      return response?.[0].kind === 'present' ? nodeId : Promise.reject(null);
    });
    // The owner's response is enough, so a slow broker delays only the requests for missing instances.
    const owner = await Promise.any(results).catch(({ errors }: AggregateError) => {
      const failure = errors.find((error) => error !== null);
      return failure === undefined ? null : Promise.reject(failure);
    });
    if (owner === null) return null;
    if (this.#owners.size >= KNOWN_OWNERS_MAX) this.#owners.delete(this.#owners.keys().next().value!);
    this.#owners.set(key, owner);
    return owner;
  }

  /** null: the broker does not have the instance. */
  async #forward(
    nodeId: number,
    key: string,
    request: InstanceRequest,
    body: Buffer,
    signal: AbortSignal,
    { watchDelivery }: Requester,
  ): Promise<InstanceResponse | null> {
    if (signal.aborted) return { text: null };
    const id = uniqueId();
    const tell = (kind: 'cancel' | 'arrived' | 'overdue'): void =>
      void this.#send(nodeId, { kind, key, id }, FIND_TIMEOUT_MS).catch(() => {});
    const cancel = (): void => tell('cancel');
    signal.addEventListener('abort', cancel);
    try {
      const timeoutMs = READ_TIMEOUT_MS_MAX + JOIN_WAIT_MS + this.#context.settings.brokerTimeoutMs;
      const [head, text] =
        (await this.#send(
          nodeId,
          { kind: 'run', key, id, request, reportsDelivery: true },
          timeoutMs,
          body,
        )) ?? [];
      if (head?.kind === 'failed') throw new RestError(head.errorCode, head.message);
      if (head?.kind !== 'done') return null;
      const { awaitsDelivery, contentType, hasText } = head;
      if (awaitsDelivery) watchDelivery((delivery) => tell(delivery === 'lost' ? 'cancel' : delivery));
      return { text: hasText ? text!.toString() : null, ...(contentType && { contentType }) };
    } catch (error) {
      cancel();
      throw error;
    } finally {
      signal.removeEventListener('abort', cancel);
    }
  }

  async #send(nodeId: number, head: PeerRequest, timeoutMs: number, body?: Buffer) {
    const response = await this.#context
      .peers!.request(nodeId, toMessage(head, body), timeoutMs)
      .catch((error) => {
        const message = `Broker ${nodeId}, which may have the consumer instance, did not respond: ${error.message}`;
        throw new RestError(RestErrorCode.UNAVAILABLE, message);
      });
    return response === null ? null : fromMessage<PeerResponse>(response);
  }

  async #servePeer(message: Buffer): Promise<Buffer> {
    try {
      return await this.#runForPeer(...fromMessage<PeerRequest>(message)).catch((error) => {
        const { errorCode, message: text } = restErrorOf(error);
        return toMessage({ kind: 'failed', errorCode, message: text });
      });
    } catch (error) {
      this.#context.onError(error);
      return toMessage({
        kind: 'failed',
        errorCode: 500,
        message: 'Internal error; see the log of the other broker',
      });
    }
  }

  async #runForPeer(head: PeerRequest, body: Buffer): Promise<Buffer> {
    const entry = this.#entries.get(head.key);
    if (entry === undefined) return toMessage({ kind: 'absent' });
    const { forwarded, watched } = entry;
    if (head.kind === 'cancel') forwarded.delete(head.id);
    if (head.kind !== 'find' && head.kind !== 'run')
      watched.get(head.id)?.(head.kind === 'cancel' ? 'lost' : head.kind);
    if (head.kind !== 'run') return toMessage({ kind: 'present' });
    const { id, key, request } = head;
    if (request.operation !== 'delete' && !isOperation(request.operation))
      throw new RestError(
        RestErrorCode.UNAVAILABLE,
        'The broker that has the instance does not support this operation',
      );
    forwarded.add(id);
    const memory = this.#context.memory.open(entry.principal);
    try {
      const requester: Requester = {
        memory,
        // The broker that has received the request checks its credentials.
        checkCredentials: async () => {},
        watchDelivery(listener) {
          watched.set(id, listener);
          if (watched.size > WATCHED_READS_MAX) watched.delete(watched.keys().next().value!);
        },
      };
      const input = {
        ...request,
        ...requester,
        body,
        isForwarded: true,
        isCancelled: () => !forwarded.has(id),
      };
      const { contentType, text } = await this.#runHere(key, input);
      return toMessage(
        { kind: 'done', hasText: text !== null, contentType, awaitsDelivery: watched.has(id) },
        text ?? '',
      );
    } finally {
      forwarded.delete(id);
      memory.close();
    }
  }
}

export const uniqueId = (): string => randomOctets(16).toString('hex');

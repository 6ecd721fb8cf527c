/** A broker process whose CPU time and memory can be measured, and a connection to it. */
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { type Api, apis, encodeRequest, errorName } from '../../../protocol';
import { Connection } from '../../differential/client';
import { type BrokerProcess, startBrokerProcess } from '../../support/broker-process';
import { decodeReply } from '../../support/memory-client';
import { freePorts } from '../../support/ports';

const RESPONSE_TIMEOUT_MS = 120_000;

export const AUTHORIZER = [
  'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'allow.everyone.if.no.acl.found=true',
];

export const SETTINGS = [
  // Delegation tokens need an authenticated client.
  'sasl.enabled.mechanisms=PLAIN',
  'listener.name.sasl_plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="secret";',
  'auto.create.topics.enable=false',
  'offsets.topic.num.partitions=1',
  'transaction.state.log.num.partitions=1',
  'share.coordinator.state.topic.num.partitions=1',
  'group.initial.rebalance.delay.ms=0',
  'group.streams.initial.rebalance.delay.ms=0',
  'group.share.max.share.sessions=100000',
  'delegation.token.secret.key=secret',
  'replication.factor.clamp=true',
  'transaction.state.log.min.isr=1',
  'share.coordinator.state.topic.min.isr=1',
];

export interface Cost {
  readonly cpuMs: number;
  readonly allocatedBytes: number;
  /** The first error in the response, `NONE`, or `closed`. */
  readonly outcome: string;
}

export const apiNamed = (name: string): Api => apis.find((api) => api.name === name)!;

export class Target {
  #connection: Connection | null = null;

  private constructor(
    readonly broker: BrokerProcess,
    readonly directory: string,
  ) {}

  static async start(heapMib: number, settings: readonly string[]): Promise<Target> {
    const directory = mkdtempSync(join(tmpdir(), 'pyralog-scaling-'));
    const [port] = await freePorts(1);
    const file = join(directory, 'server.properties');
    writeFileSync(
      file,
      [
        `log.dirs=${directory}/data`,
        `listeners=SASL_PLAINTEXT://127.0.0.1:${port}`,
        ...SETTINGS,
        ...settings,
      ].join('\n'),
    );
    const flags = [
      '--expose-gc',
      `--max-old-space-size=${heapMib}`,
      '--require',
      resolve('tests/bench/scaling/probe.cjs'),
    ];
    const broker = await startBrokerProcess({
      command: [process.execPath, ...flags, 'dist/pyralog.js', 'start'],
      args: [file, '--admin-port', '-1'],
      ipc: true,
    });
    const target = new Target(broker, directory);
    for (const [keyType, key] of ['g', 'x', 'g:AAAAAAAAAAAAAAAAAAAAAQ:0'].entries())
      await target.send('FindCoordinator', 6, { keyType, coordinatorKeys: [key] });
    return target;
  }

  async stop(): Promise<void> {
    this.#connection?.close();
    await this.broker.kill();
    rmSync(this.directory, { recursive: true, force: true });
  }

  /** Returns the decoded response; null if the broker closed the connection. */
  async send<Response = unknown>(name: string, version: number, body: object): Promise<Response | null> {
    const [response] = await this.sendAll<Response>(name, version, [body]);
    return response!;
  }

  /** Pipelines the requests. */
  async sendAll<Response = unknown>(
    name: string,
    version: number,
    bodies: readonly object[],
  ): Promise<(Response | null)[]> {
    const api = apiNamed(name);
    if (this.#connection?.isClosed !== false) {
      this.#connection = await Connection.open('127.0.0.1', this.broker.port);
      await this.send('SaslHandshake', 1, { mechanism: 'PLAIN' });
      await this.send('SaslAuthenticate', 1, { authBytes: Buffer.from('\0alice\0secret') });
    }
    const connection = this.#connection;
    const header = { correlationId: 1, clientId: 'scaling' };
    connection.send(
      Buffer.concat(bodies.flatMap((body) => encodeRequest(api.request, version, header, body as never))),
    );
    const responses: (Response | null)[] = [];
    while (responses.length < bodies.length) {
      const outcome = await connection.receive(RESPONSE_TIMEOUT_MS);
      if (outcome.kind === 'timeout')
        throw new Error(`${name} got no response within ${RESPONSE_TIMEOUT_MS} ms`);
      responses.push(
        outcome.kind === 'closed' ? null : (decodeReply(api.response, version, outcome.payload) as Response),
      );
    }
    return responses;
  }

  async measure(name: string, version: number, body: object): Promise<Cost> {
    await this.#probe('start');
    const outcome = outcomeOf(await this.send(name, version, body));
    return { ...(await this.#probe<Cost>('stop')), outcome };
  }

  liveBytes(): Promise<number> {
    return this.#probe('live');
  }

  async #probe<Result>(command: string): Promise<Result> {
    const { child, exited } = this.broker;
    child.send(command, () => {});
    const result = await Promise.race([once(child, 'message'), exited]);
    if (!Array.isArray(result)) throw new Error(`The broker exited.\n${this.broker.describe()}`);
    return result[0];
  }
}

export const outcomeOf = (response: unknown): string =>
  response === null ? 'closed' : errorName(firstError(response));

function firstError(value: unknown): number {
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return 0;
  for (const [name, field] of Object.entries(value)) {
    const errorCode = /errorCode$/i.test(name) ? (field as number) : firstError(field);
    if (errorCode !== 0) return errorCode;
  }
  return 0;
}

export const times = <Value>(count: number, make: (at: number) => Value): Value[] =>
  Array.from({ length: count }, (_, at) => make(at));

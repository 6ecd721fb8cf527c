/** A store whose log is an array, and a client of the API over it. */

import { BACKGROUND_STEPS } from '../../../../../src/schema/budget';
import { SchemaLoader } from '../../../../../src/schema/formats/loader';
import { TaskHost } from '../../../../../src/services/in-broker/task-host';
import { taskRunnerOver } from '../../../../../src/services/in-broker/task-runner';
import { FULL_ACCESS, type RegistryAccess } from '../../../../../src/services/registry/access';
import { createApiHandler } from '../../../../../src/services/registry/api/handler';
import type { ApiHandler } from '../../../../../src/services/registry/api/http';
import { runJob } from '../../../../../src/services/registry/job';
import { Registry } from '../../../../../src/services/registry/registry';
import { DEFAULT_SETTINGS, type RegistrySettings } from '../../../../../src/services/registry/settings';
import type { WriteCommand, WriteResult } from '../../../../../src/services/registry/state/commands';
import { decide } from '../../../../../src/services/registry/state/decide';
import { RegistryError, RegistryErrorCode } from '../../../../../src/services/registry/state/errors';
import type { RegistryLimits } from '../../../../../src/services/registry/state/limits';
import { RegistryState } from '../../../../../src/services/registry/state/state';
import type { SchemasRecord } from '../../../../../src/services/registry/state/types';
import type { SchemaStore } from '../../../../../src/services/registry/store';

export const NOW_MS = 1_700_000_000_000;

/** Stores that share a log are like brokers: each sees the others' writes only when it catches up. */
export class MemoryStore implements SchemaStore {
  readonly state = new RegistryState();
  hasWriter = true;
  limits: RegistryLimits = { subjectsMax: 100_000, contextsMax: 1_000, memory: { check: () => null } };
  #offset = 0;

  constructor(readonly log: SchemasRecord[] = []) {
    this.#replay();
  }

  #replay(): void {
    if (!this.hasWriter) throw new RegistryError(RegistryErrorCode.NO_LEADER, 'no leader');
    for (; this.#offset < this.log.length; this.#offset++)
      this.state.apply(this.log[this.#offset]!, this.#offset);
  }

  async catchUp(): Promise<void> {
    this.#replay();
  }

  async write(command: WriteCommand): Promise<WriteResult> {
    this.#replay();
    const { records, result } = decide(this.state, JSON.parse(JSON.stringify(command)), {
      nowMs: NOW_MS,
      idFloor: 0,
      limits: this.limits,
    });
    for (const record of records) this.log.push(record);
    this.#replay();
    return result;
  }
}

/** What remains of a log after compaction, once its tombstones have expired. */
export function compact(log: readonly SchemasRecord[]): SchemasRecord[] {
  const last = new Map(log.map((record) => [record.key?.toString('hex'), record]));
  return log.filter((record) => record.value !== null && last.get(record.key?.toString('hex')) === record);
}

/** Everything that clients can observe. */
export function describeState(state: RegistryState): object {
  return {
    versions: state.sortedSubjects().map((subject) => state.versions(subject)),
    configs: new Map(state.configs()),
    modes: new Map([...state.modeScopes()].map((scope) => [scope, state.mode(scope)])),
    maxIds: state.contexts().map((context) => [context, state.maxId(context)]),
  };
}

export const recordOf = (key: object | string, value: object | string | null): SchemasRecord => {
  const bytes = (json: object | string) =>
    Buffer.from(typeof json === 'string' ? json : JSON.stringify(json));
  return { key: bytes(key), value: value === null ? null : bytes(value) };
};

export interface Reply {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly text: string;
}

export class TestRegistry {
  readonly store: MemoryStore;
  readonly registry: Registry;
  access: RegistryAccess = FULL_ACCESS;
  workerJobs = 0;
  /** The kinds of the record tasks that reached the thread; `+schema` if the schema came with one. */
  readonly tasks: string[] = [];
  readonly #handler: ApiHandler;

  constructor(log: SchemasRecord[] = [], settings: Partial<RegistrySettings> = {}) {
    this.store = new MemoryStore(log);
    const host = new TaskHost(48 * 2 ** 20);
    this.registry = new Registry({
      runTask: taskRunnerOver(async (request) => {
        this.tasks.push(request.task.kind + (request.schema ? '+schema' : ''));
        return structuredClone(await host.serve(structuredClone(request)));
      }),
      store: this.store,
      loader: new SchemaLoader(async () => {}),
      nowMs: () => 0,
      cacheBytes: 2 ** 24,
      settings: { ...DEFAULT_SETTINGS, ...settings },
      runOnWorker: (job) => {
        this.workerJobs++;
        return runJob(structuredClone(job), BACKGROUND_STEPS);
      },
    });
    this.#handler = createApiHandler(this.registry, { clusterId: () => 'cluster' });
  }

  restartedWith(log: SchemasRecord[]): TestRegistry {
    return Object.assign(new TestRegistry(log, this.registry.settings), { access: this.access });
  }

  /** @param line  Method and target. @param body  A string or Buffer is sent as it is. */
  async send(line: string, body?: unknown, headers: Record<string, string> = {}): Promise<Reply> {
    const [method, target] = line.split(' ');
    const bytes = Buffer.isBuffer(body)
      ? body
      : Buffer.from(typeof body === 'string' ? body : (JSON.stringify(body) ?? ''));
    const response = await this.#handler({
      method: method!,
      target: target!,
      headers,
      body: async () => bytes,
      access: this.access,
    });
    return { status: response.status, headers: response.headers, text: [...response.body].join('') };
  }

  /** The response's JSON, or `error N` for an error whose status matches its code. */
  async call(line: string, body?: unknown): Promise<unknown> {
    const { status, text } = await this.send(line, body);
    if (status === 204) return 'no content';
    const json = JSON.parse(text);
    if (status === 200) return json;
    const code = String(json.error_code);
    return code.startsWith(String(status)) ? `error ${code}` : `status ${status} with ${text}`;
  }
}

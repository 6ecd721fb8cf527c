/** All that the HTTP API needs from its surroundings: a broker, or a process that is only a proxy. */
import type { Codecs } from '../../../protocol/batch';
import type { Cluster, ClusterOptions } from '../../client/cluster';
import type { HttpMemory } from '../../http/memory';
import type { SchemaType } from '../../schema/format';
import type { LoadedSchema } from '../../schema/loaded-schema';
import type { RecordTask, TaskResults } from '../../schema/record-tasks';
import type { Permissions } from '../../security/authorizer/permissions';
import type { Caller } from '../../security/principal';

/** Runs a task on a thread. Rejects with PayloadError, SchemaError, or an error with an `errorCode` if the thread fails. */
export type TaskRunner = <Task extends RecordTask>(
  schema: LoadedSchema | null,
  task: Task,
  topic: string,
) => Promise<TaskResults[Task['kind']]>;

export interface RestSchema {
  readonly id: number;
  readonly guid?: string | undefined;
  readonly parsed: LoadedSchema;
}

export interface RestSchemaVersion extends RestSchema {
  readonly subject: string;
  readonly version: number;
}

/**
 * A schema registry with the permissions of one caller. null stands for "not found". Methods reject with an error
 * whose `errorCode` is the registry's, such as 40301 or 40901.
 */
export interface RestSchemas {
  /** @param subject  Selects the context. */
  byId(id: number, subject: string): Promise<RestSchema | null>;
  byGuid(guid: string): Promise<RestSchema | null>;
  /** The subjects that have the schema, also in soft-deleted versions. `subject` selects the context. */
  subjectsOf(schema: number | string, subject: string): Promise<readonly string[]>;
  version(subject: string, version: number | 'latest'): Promise<RestSchemaVersion | null>;
  /** The version of the subject that has this id. */
  versionOf(subject: string, id: number): Promise<number | null>;
  /** Returns the existing version if the subject has this schema. */
  register(subject: string, type: SchemaType, text: string): Promise<RestSchemaVersion>;
}

/** The other brokers, for requests to consumer instances that they own. The peers trust each other. */
export interface RestPeers {
  /** Those that are up. */
  nodeIds(): readonly number[];
  /** null: the peer has no HTTP API, or is gone. Rejects after the timeout. */
  request(nodeId: number, body: Buffer, timeoutMs: number): Promise<Buffer | null>;
  /** Called once. The handler never rejects. */
  onRequest(handler: (body: Buffer) => Promise<Buffer>): void;
}

export interface RestSettings {
  /** The start of the URLs in responses. null: the scheme and the request's `Host`. */
  readonly advertisedUrl: string | null;
  readonly isV2Enabled: boolean;
  readonly isV3Enabled: boolean;
  /** For a request, and for each object of a streamed one. */
  readonly bodySizeBytesMax: number;
  /** For the records of one read. The first record may be larger. */
  readonly readSizeBytesMax: number;
  /** For consumer instances, and again for reads and event streams without a group. */
  readonly consumersMax: number;
  /** An instance that gets no request for this long is deleted. */
  readonly instanceTimeoutMs: number;
  /** How long a read waits for records by default. */
  readonly readTimeoutMs: number;
  /** For a request to a broker, with its retries. */
  readonly brokerTimeoutMs: number;
  /** The defaults of new instances. */
  readonly autoOffsetReset: 'earliest' | 'latest' | 'none';
  readonly isAutoCommit: boolean;
  /** Also the default of reads without a group. */
  readonly isolation: 'read_uncommitted' | 'read_committed';
}

export const defaultRestSettings: RestSettings = {
  advertisedUrl: null,
  isV2Enabled: true,
  isV3Enabled: true,
  bodySizeBytesMax: 8 * 1024 * 1024,
  readSizeBytesMax: 4 * 1024 * 1024,
  consumersMax: 256,
  instanceTimeoutMs: 300_000,
  readTimeoutMs: 1_000,
  brokerTimeoutMs: 30_000,
  autoOffsetReset: 'latest',
  isAutoCommit: true,
  isolation: 'read_committed',
};

export interface RestContext {
  readonly settings: RestSettings;
  readonly scheme: 'http' | 'https';
  /** Returns a new client with the caller's ACLs and quotas, which the API closes. */
  clientFor(caller: Caller, options: Pick<ClusterOptions, 'clientId' | 'timeoutMs'>): Cluster;
  /** Without an authorizer in this process, all permissions. */
  permissionsOf(caller: Caller): Permissions;
  readonly memory: HttpMemory;
  /** null: there is no registry. */
  schemasFor(caller: Caller): RestSchemas | null;
  /** For keys and values that are too costly for the event loop. */
  readonly runTask: TaskRunner;
  /** For large compressed batches. */
  readonly codecs: Codecs;
  readonly peers: RestPeers | null;
  /** Where Kafka clients reach a broker, if that differs from what `clientFor`'s clients see. */
  addressOf?(nodeId: number): { readonly host: string; readonly port: number } | null;
  /** The timestamp of records that are produced without one. */
  nowMs(): number;
  /** Reports an exception that no request can report. */
  onError(error: unknown): void;
}

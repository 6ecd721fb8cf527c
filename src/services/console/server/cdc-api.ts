/** The part of the console's API (api.ts) for Kafka Connect and change topics. */
import type { Call, Change, Decodings, Denial, Empty, Stream } from './common-api';

export interface CdcCalls {
  /** From the topics of Connect that the user may read. */
  connectors: Call<
    Empty,
    {
      workers: { id: string; group: string }[];
      connectors: ConnectorSummary[];
      problems: string[];
      creationDenial: Denial;
    }
  >;
  /** `statusTopic` chooses among connectors of one name. */
  connector: Call<{ connector: string; statusTopic?: string }, ConnectorDetail>;
  /** The connector classes that a worker has installed, for those who may create connectors. */
  plugins: Call<Empty, { classNames: string[] }>;
  /** Needs `console.connect.url`. Fails unless Connect reports the same `worker` for the connector. */
  'connector/control': Call<
    { connector: string; worker: string; action: 'pause' | 'resume' | 'restart' },
    Change
  >;
  /** `config` is JSON: the settings with their `name`, or `{"name": …, "config": {…}}`. */
  'connector/create': Call<{ config: string }, Change & { connector: string }>;
  /** Fails unless the connector's `config` is still `original`. A masked value that is unchanged keeps its secret. */
  'connector/alter': Call<
    { connector: string; worker: string; original: NonNullable<ConnectorDetail['config']>; config: string },
    Change
  >;
  'connector/delete': Call<{ connector: string; worker: string }, Change>;
  /** Stops a source connector, deletes its offsets, and resumes it. */
  'connector/snapshot': Call<{ connector: string; worker: string }, Change>;
}

export interface CdcStreams {
  /** One page of the rows of a change topic, by key. `at` is a time as in `RecordsRequest`, and by default now. `key` looks up rows, as in `id=7`. */
  rows: Stream<{ topic: string; at?: string; key?: string; cursor?: string } & Decodings, RowsLine>;
}

export interface RunState {
  /** One of Connect's states, or LOST if it is RUNNING on a worker that is gone. */
  readonly state: string;
  readonly worker: string;
  readonly trace: string | null;
}

export interface ConnectorHealth {
  readonly name: string;
  readonly statusTopic: string;
  readonly state: string;
  /** Why it has stopped. */
  readonly failure: string | null;
  /** About its dead letters or its overdue heartbeats. */
  readonly warning: string | null;
}

interface ConnectorOutline extends ConnectorHealth {
  readonly kind: 'source' | 'sink' | null;
}

export interface ConnectorSummary extends ConnectorOutline {
  className: string | null;
  tasks: number;
  runningTasks: number;
  topics: number;
}

export interface ConnectorDetail extends ConnectorOutline, RunState {
  readonly tasks: readonly (RunState & { readonly id: number })[];
  /** A value that is a secret is null, and a secret within a value is `[hidden]`. null without Read on the config topic. */
  readonly config: Readonly<Record<string, string | null>> | null;
  /** The consumer group of a sink. */
  readonly group: string | null;
  /** Both as JSON. */
  readonly positions: readonly { readonly partition: string; readonly offset: string }[];
  tables: TableSummary[];
  problems: string[];
  /** The sink connectors of its topics. */
  sinks: ConnectorHealth[];
  deadLetterTopic: string | null;
  /** Of pausing, resuming and restarting. */
  denial: Denial;
  /** Of editing, deleting and a new snapshot. */
  editDenial: Denial;
}

/** A value that is unknown is null. */
export interface TableSummary {
  topic: string;
  table: string | null;
  /** In the last minute. */
  changesPerSecond: number | null;
  /** Of the newest change: its record's timestamp, minus the time of its commit by the database's clock. */
  delayMs: number | null;
  lastChangeMs: number | null;
  sinks: { group: string; lagMs: number | null; connector?: string }[];
}

export interface RowPage {
  columns: string[];
  /** A value is JSON, which ends in `…"` if it is cut; null if the row lacks that column. */
  rows: { partition: number; offset: number; values: (string | null)[] }[];
  /** The cursor of the next page. */
  next: string | null;
  /** Why the rows may differ from the table. */
  warnings: string[];
  /** What the records of this database cannot reveal. */
  note?: string;
  /** Prints all rows of that time. */
  command: string;
}

/** The last line has the page. */
export interface RowsLine {
  fraction: number;
  page?: RowPage;
}

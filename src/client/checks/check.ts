/** What the parts of `checkCluster` share. */
import type { Problem } from '../../telemetry/problem';
import type { GroupReport } from '../../telemetry/reports';
import type { ConnectOptions } from '../cdc/connectors';
import type { Cluster } from '../cluster';
import type { Address } from '../connection';

export interface CheckOptions extends ConnectOptions {
  readonly nowMs: number;
  /** For a caller that knows the permissions, like `mayRead`. */
  mayDescribeConfigs?(topic: string): boolean;
  /** The caller knows that no topic which the client may read can be one of Connect's. */
  readonly lacksConnect?: boolean;
  /** What a worker finds wrong with a connector's settings, such as a rejected login; null if none could be asked. */
  settingErrorsOf?(connector: string): Promise<readonly string[] | null>;
}

export type Finding = Pick<Problem, 'code' | 'severity' | 'subject' | 'cause' | 'remedy'> & Partial<Problem>;

export interface Check {
  readonly cluster: Cluster;
  readonly options: CheckOptions;
  /** Those at which this cluster is known to respond, on any listener. */
  readonly addresses: readonly Address[];
  /** Those that have members. */
  readonly groups: readonly GroupReport[];
  /** Without those whose consumer fails on a record, because it leaves its group between its attempts. */
  readonly emptyGroups: readonly GroupReport[];
  found(finding: Finding): void;
  /** Something may be wrong without being listed. @param sentence  Says what was not checked, and why. */
  skipped(sentence: string): void;
}

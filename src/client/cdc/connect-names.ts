/** What the metrics need to know about Connect before the code that reads its topics is loaded. */

/** Topics with such names are tried even while no worker runs. */
export const LIKELY_TOPIC_NAME = /connect|config|offset|status/i;

export const STATES_WITH_MEMBERS: readonly string[] = ['PreparingRebalance', 'CompletingRebalance', 'Stable'];

/** The first three stop a connector. With the others, Connect reports it as running. */
export const PROBLEM_REASONS = [
  'failed',
  'worker-lost',
  'unassigned',
  'task-not-running',
  'no-heartbeat',
  'dead-letters',
  'no-input',
] as const;

export interface ConnectorProblem {
  readonly reason: (typeof PROBLEM_REASONS)[number];
  readonly message: string;
}

/** A mistake of a client, with its cause and its remedy. Brokers of several versions share these types. */
import { type Command, suggestedCommand } from '../text/command-line';
import { visibleName } from '../text/printable';

export interface ProblemSubject {
  readonly type: 'topic' | 'group' | 'transaction' | 'connector' | 'listener' | 'cluster';
  /** For the cluster: empty, or the setting that is at fault. */
  readonly name: string;
}

/** Each field is null where the broker does not know it. */
export interface ProblemClient {
  readonly clientId: string | null;
  readonly address: string | null;
  /** The principal, such as `User:alice`. */
  readonly user: string | null;
}

export interface Problem extends ProblemClient {
  /** Stable, for programs: `unknown-topic-or-partition`, `idle-members`. */
  readonly code: string;
  /** `error`: requests fail. `warning`: they succeed, but records do not arrive. `note`: it may be intended. */
  readonly severity: 'error' | 'warning' | 'note';
  readonly subject: ProblemSubject;
  /** All that the problem concerns, including its subject. A user must be allowed to describe each of them. */
  readonly topic?: string | undefined;
  readonly group?: string | undefined;
  readonly transaction?: string | undefined;
  /** The name of the API, such as `Produce`. */
  readonly request: string | null;
  /** The name of the error code in the response. */
  readonly error: string | null;
  readonly count: number;
  readonly firstAtMs: number;
  readonly lastAtMs: number;
  /** The brokers that have seen it. */
  readonly nodeIds: readonly number[];
  /** Whole sentences. They contain names that clients chose, so escape them for the page or the terminal. */
  readonly cause: string;
  readonly remedy: string;
  /** Those in `remedy` that name its subject. Each is between backticks there, or at the end. */
  readonly commands?: readonly Command[] | undefined;
  /** Where a group is stuck. A client that may read the topic finds out which record is there. */
  readonly position?: {
    readonly partition: number;
    readonly offset: number;
    readonly readsCommitted: boolean;
  };
}

/** A remedy that ends with a command. @param lead  Such as `Only if it is not needed, run:`. */
export function remedyWith(lead: string, command: Command): Pick<Problem, 'remedy' | 'commands'> {
  const line = suggestedCommand(...command) ?? `pyralog ${command[0]} --help`;
  return { remedy: `${lead} ${line}`, commands: [command] };
}

/** Something that a client has found to be so at this moment. */
export const currentProblem = (
  nowMs: number,
  problem: Pick<Problem, 'code' | 'severity' | 'subject' | 'cause' | 'remedy'> & Partial<Problem>,
): Problem => ({
  clientId: null,
  address: null,
  user: null,
  request: null,
  error: null,
  count: 1,
  firstAtMs: nowMs,
  lastAtMs: nowMs,
  nodeIds: [],
  ...problem,
});

export interface ProblemQuery {
  topic?: string;
  group?: string;
  transaction?: string;
  clientId?: string;
  /** Without it, the report has only problems. */
  notes?: 'included';
}

type Identity = Pick<Problem, 'code' | 'subject' | 'topic' | 'group' | 'transaction' | keyof ProblemClient>;

/** Occurrences with the same key are one problem. */
export const problemKey = ({
  address,
  clientId,
  code,
  group,
  subject,
  topic,
  transaction,
  user,
}: Identity): string =>
  JSON.stringify([code, subject.name, topic, group, transaction, clientId, address, user]);

/** Merges what several brokers have seen. Errors come first, and among them the most frequent. */
export const worstFirst = (problems: Iterable<Problem>): Problem[] =>
  mergedBy(problemKey, problems).sort(
    (left, right) =>
      severityRank(left) - severityRank(right) || right.count - left.count || right.lastAtMs - left.lastAtMs,
  );

export const severityRank = ({ severity }: Problem): number => ['error', 'warning', 'note'].indexOf(severity);

export const isNote = ({ severity }: Problem): boolean => severity === 'note';

/** For readers: one mistake may fail several requests with different codes, which then have the same text. */
export const withoutRepeats = (problems: Iterable<Problem>): Problem[] =>
  mergedBy((one) => JSON.stringify([one.severity, problemHeading(one), one.cause, one.remedy]), problems);

function mergedBy(keyOf: (problem: Problem) => string, problems: Iterable<Problem>): Problem[] {
  const merged = new Map<string, Problem>();
  for (const problem of problems) {
    const key = keyOf(problem);
    const other = merged.get(key);
    merged.set(key, other === undefined ? problem : merge(other, problem));
  }
  return [...merged.values()];
}

const merge = (left: Problem, right: Problem): Problem => ({
  ...((severityRank(left) - severityRank(right) || right.lastAtMs - left.lastAtMs) > 0 ? right : left),
  count: left.count + right.count,
  firstAtMs: Math.min(left.firstAtMs, right.firstAtMs),
  nodeIds: [...new Set([...left.nodeIds, ...right.nodeIds])],
});

/** `Client checkout at 10.0.0.7, topic orders`: who has the problem, and with what. */
export function problemHeading({ address, clientId, subject, user }: Problem): string {
  const client = [
    clientId ? `client ${visibleName(clientId)}` : address === null ? '' : 'a client',
    user === null || user === 'User:ANONYMOUS' ? '' : `(${visibleName(user)})`,
    address === null ? '' : `at ${address}`,
  ];
  const type = subject.type === 'transaction' ? 'transactional id' : subject.type;
  const parts = [
    client.filter(Boolean).join(' '),
    subject.type === 'cluster' ? '' : `${type} ${visibleName(subject.name)}`,
  ];
  const heading = parts.filter(Boolean).join(', ') || 'the cluster';
  return heading[0]!.toUpperCase() + heading.slice(1);
}

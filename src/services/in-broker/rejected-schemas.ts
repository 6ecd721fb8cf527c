/** Logs the schemas that the registry rejects. A serializer fails on such an error, and its pipeline stops. */
import { type EventLogger, logEvent } from '../../telemetry/events';
import { remedyWith } from '../../telemetry/problem';
import type { ProblemLog } from '../../telemetry/problem-log';
import { IncompatibleSchemaError } from '../registry/compatibility';
import type { OnRejected } from '../registry/schemas';
import { topicOfSubject } from './subject-access';

const AGENT_LENGTH_MAX = 80;
const DETAILS_LENGTH_MAX = 300;

export interface SchemaClient {
  readonly principal: string;
  readonly address: string;
  /** Its `User-Agent`. */
  readonly agent?: string | undefined;
}

/** The rules that a schema breaks, with the first description; or else its message. */
function reasonOf(error: Error): string {
  const broken = error instanceof IncompatibleSchemaError ? error.broken : [];
  const rules = [...new Set(broken.map(({ rule }) => rule))].slice(0, 5);
  return rules.length === 0 ? error.message : `it breaks ${rules.join(', ')}: ${broken[0]!.message}`;
}

/** @param problems  Of the broker, if the registry runs in one. */
export const logRejections =
  (logger: EventLogger, { address, agent, principal }: SchemaClient, problems?: ProblemLog): OnRejected =>
  (subject, error, hasAccepted) => {
    const client = `${principal} at ${address}${agent ? ` (${agent.slice(0, AGENT_LENGTH_MAX)})` : ''}`;
    const topic = topicOfSubject(subject);
    const reason = reasonOf(error).slice(0, DETAILS_LENGTH_MAX);
    const cause = `Rejected a schema for subject ${subject}`;
    logEvent(
      logger,
      'warn',
      { kind: 'schema-rejected', topic, principal },
      `${cause} from ${client}: ${reason}`,
      { problem: 'schema-rejected' },
      address,
    );
    problems?.note({
      code: 'schema-rejected',
      severity: 'error',
      subject: { type: 'topic', name: topic },
      topic,
      clientId: null,
      address,
      user: principal,
      request: null,
      error: null,
      // Copied, because a slice would keep the whole message in memory.
      cause: `${cause}: ${Buffer.from(reason.replace(/(?<!\.)$/, '.'))}`,
      // Not among `commands`, which get the options that reach a broker.
      remedy: remedyWith(
        'Correct the schema. Relax the compatibility level of the subject, with --set, only if all its consumers can read both versions. To see the level, run this, with -r for a registry that is not at localhost:8081:',
        ['schema compatibility', [subject]],
      ).remedy,
      audience: 'readers',
      isLogged: true,
      isOver: hasAccepted,
    });
  };

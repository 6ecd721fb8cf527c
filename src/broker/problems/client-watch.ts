/** Turns what the server sees of its clients into problems. See docs/internals/problems.md. */

import { type Api, apis } from '../../../protocol';
import type { Peers } from '../../cluster/types';
import type {
  BrokerServices,
  ClientEvents,
  ConnectionInfo,
  RequestContext,
} from '../../handlers/common/handler';
import type { Timer } from '../../host/host';
import { errorText } from '../../server/log-text';
import type { Closure } from '../../telemetry/causes';
import type { History } from '../../telemetry/problem-log';
import { isConsole } from '../../telemetry/reports';
import { BootstrapObserver } from './bootstrap-observer';
import { clientOf, JOINING_APIS } from './clients';
import { connectionProblem } from './connection-problems';
import { type Evidence, type EvidenceQuery, EvidenceSource } from './evidence';
import { GroupObserver } from './group-observer';
import { NO_CLIENT, type Observation, type Observer, type Watch } from './observer';
import { PollObserver } from './poll-observer';
import { ResponseProblems } from './response-problems';
import { StartObserver } from './start-observer';
import { TopicObserver } from './topic-observer';
import { TransactionObserver } from './transaction-observer';

const ROUND_MS = 1_500;
/** A round visits every connection, so with many of them it is rarer. */
const ROUND_MS_PER_CONNECTION = 5;
const ROUND_MS_MAX = 60_000;

export const roundMsFor = (connectionCount: number): number =>
  Math.min(ROUND_MS + ROUND_MS_PER_CONNECTION * connectionCount, ROUND_MS_MAX);

const QUOTAS: Readonly<Record<string, string>> = {
  Produce: 'producer_byte_rate or request_percentage',
  Fetch: 'consumer_byte_rate or request_percentage',
  ShareFetch: 'consumer_byte_rate or request_percentage',
};

const lastedFor = (ms: number) => (history: History) => history.spanMs >= ms;

export class ClientWatch implements ClientEvents, Watch {
  readonly onResponse: ClientEvents['onResponse'][number][] = [];
  readonly #observers: readonly Observer[];
  readonly #evidence: EvidenceSource;
  readonly #responses: ResponseProblems;
  #round = 0;
  #timer: Timer | null = null;
  #isClosed = false;
  #hasFailed = false;

  constructor(
    private readonly services: () => BrokerServices,
    peers: Peers | null,
  ) {
    const starts = new StartObserver(this);
    const groups = new GroupObserver(this);
    this.#responses = new ResponseProblems((group) => groups.noteOverrun(group));
    const others = [BootstrapObserver, TopicObserver, TransactionObserver].map((Kind) => new Kind(this));
    this.#observers = [starts, groups, new PollObserver(this, groups), ...others];
    this.#evidence = new EvidenceSource(services, peers, starts);
    for (const { key, name } of apis) {
      const handlers = this.#observers.flatMap(({ requests }) => requests[name] ?? []);
      const isJoining = JOINING_APIS.includes(name);
      if (handlers.length === 0 && !isJoining) continue;
      this.onResponse[key] = (request, response, context) => {
        const { activity } = context.connection;
        if (activity === undefined) return;
        if (isJoining && !(response as { readonly errorCode?: number }).errorCode)
          activity.joinedGroupId = (request as { readonly groupId: string }).groupId;
        if (handlers.length === 0) return;
        this.#run(() => {
          for (const handle of handlers) handle(request as never, response as never, context);
        });
      };
    }
  }

  get broker(): BrokerServices {
    return this.services();
  }

  onErrors(api: Api, request: unknown, response: unknown, context: RequestContext): void {
    // The console shows its errors to the user who caused them.
    if (isConsole(context.connection.listenerName, context.header.clientId)) return;
    this.#run(() => this.#responses.record(api, request, response, context));
  }

  onThrottled({ name }: Api, throttleTimeMs: number, { connection }: RequestContext): void {
    // A fetch gets this time when there is no memory for its records.
    if (name === 'Fetch' && throttleTimeMs === 1) return;
    const quota = QUOTAS[name] ?? 'request_percentage or controller_mutation_rate';
    this.note({
      ...clientOf(connection, connection.activity),
      code: 'throttled',
      subject: { type: 'cluster', name: '' },
      request: name,
      cause: `The client exceeds its quota, so the broker has made it wait for ${throttleTimeMs} ms.`,
      remedy: `Raise ${quota} (see \`pyralog quota set --help\`), or reduce its load. \`pyralog quota list\` shows the limits.`,
      audience: 'operators',
    });
  }

  onClosed(connection: ConnectionInfo, closure: Closure): void {
    this.broker.problems.note(connectionProblem(this.broker, connection, closure));
  }

  note(observation: Observation): void {
    const { name, type } = observation.subject;
    const named = type === 'listener' || type === 'cluster' ? {} : { [type]: name };
    const defaults = { severity: 'warning', request: null, error: null, audience: 'anyone' } as const;
    this.broker.problems.note({ ...NO_CLIENT, ...defaults, ...named, ...observation });
  }

  noteState(observation: Observation, lastingMs: number): void {
    this.note({
      ...observation,
      isState: true,
      isConfirmed: lastedFor(lastingMs),
      isOver: this.#isOverAfter(this.#round),
    });
  }

  gather(query: EvidenceQuery, done: (evidence: Evidence) => void): void {
    this.#evidence.gather(query, this.guarded(done));
  }

  readonly guarded =
    <Value>(callback: (value: Value) => void) =>
    (value: Value): void => {
      if (this.#isClosed) return;
      try {
        callback(value);
      } catch (error) {
        if (!this.#hasFailed)
          this.broker.logger.error(`A problem of a client could not be recorded: ${errorText(error)}`);
        this.#hasFailed = true;
      }
    };

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  /** The result of the next round may arrive late. */
  #isOverAfter(round: number): () => boolean {
    return () => this.#round > round + 2;
  }

  #run(observe: () => void): void {
    // Logins are served before the metadata log has opened.
    if (!this.broker.metadata) return;
    this.guarded(observe)(undefined);
    this.#planRound();
  }

  #planRound(): void {
    if (this.#isClosed) return;
    this.#timer ??= this.broker.host.monotonic.after(
      roundMsFor(this.broker.counters.clients.open.size),
      () => {
        let isBusy = false;
        this.guarded(() => {
          this.#round++;
          const nowMs = this.broker.host.monotonic.nowMs();
          const results = this.#observers.map((observer) => observer.round(nowMs));
          isBusy = this.broker.problems.review() || results.includes(true);
        })(undefined);
        this.#timer = null;
        if (isBusy) this.#planRound();
        // What the last round has seen is over.
        else this.#round += 3;
      },
    );
  }
}

/** Records the error responses of the schema registry and the HTTP API as problems of their clients. */
import type { IncomingMessage } from 'node:http';
import { remember } from '../../broker/problems/observer';
import type { Api, ApiRequest, ApiResponse } from '../../http/api';
import { RejectedRequestError } from '../../http/errors';
import { splitTarget } from '../../http/route-table';
import type { AdmittedListener, HttpClient } from '../../http/security/http-security';
import { principalText } from '../../security/principal';
import type { History, Occurrence, ProblemLog } from '../../telemetry/problem-log';
import { topicOfSubject } from './subject-access';

type Service = 'registry' | 'rest';

const SERVICES = {
  registry: { title: 'The schema registry', code: 'registry-request-failed' },
  rest: { title: 'The HTTP API', code: 'rest-request-failed' },
} as const;

const PATH_LENGTH_MAX = 200;
const CHALLENGE_MS = 5_000;
/** A client may have several equal requests under way before it sees the first challenge. */
const IGNORED_CHALLENGES_MAX = 20;

/** Clients and browsers ask for these optional things, and do without them. */
const OPTIONAL = /\/(?:config|mode|compatibility|associations|dek-registry)(?:\/|$)|^\/favicon/;
/** Serializers and consumers need these. Tools that only browse ask for others. */
const NEEDED = /^(?:POST|PUT) |^GET .*(?:\/(?:ids|guids|globalIds|contentIds)\/|\/records$)/;
const SUBJECT = /\/subjects\/([^/]+)/;
const PRODUCE = /^(?:\/v3\/clusters\/[^/]+)?\/topics\/([^/]+)(?:\/partitions\/\d+|\/records)?$/;

const CORRECT = 'Correct the request as the response says.';
const REMEDIES: Readonly<Record<number, string>> = {
  403: 'If it should be allowed, add an ACL (see `pyralog acl add --help`).',
  404: 'Check the URL and the names in it.',
  406: 'Set the Accept header to a type that this route and format support.',
  413: 'Send less in each request.',
  415: 'Set the Content-Type header to a type that the response names, and do not compress the body.',
};
const MISSING_SCHEMA =
  'Check the URL of the registry and the name of the subject. With auto.register.schemas=false, register the schema before the producer starts.';
const CREDENTIALS =
  'Send the user name and password, or a token, of a user of the SASL listener (basic.auth.user.info in serializers), or a certificate that ssl.principal.mapping.rules accepts.';
const UNAVAILABLE = 'If the response names a limit, reduce the load. Otherwise run: pyralog cluster status';

/** A restart, a failover or a burst causes these for a moment, and clients try again. */
const isTransient = (status: number): boolean => status >= 500 || status === 408 || status === 429;
const isPersistent = ({ count, spanMs }: History): boolean => count >= 5 && spanMs >= 15_000;
/** A single look-up has its answer, and a serializer may look before it registers. */
const isBrief = ({ count, spanMs }: History): boolean => count < 3 || spanMs < 1_000;

/** Copied, because a slice would keep the whole target in memory. */
const pathOf = ({ target }: Pick<ApiRequest, 'target'>): string =>
  `${Buffer.from(splitTarget(target).path.slice(0, PATH_LENGTH_MAX))}`;

/** A later success with the same key ends the problem. Registering a schema thus ends the look-ups of its subject. */
function keyOf(request: ApiRequest, { caller }: HttpClient): string {
  const path = pathOf(request);
  return `${caller.clientAddress} ${SUBJECT.exec(path)?.[1] ?? `${request.method} ${path}`}`;
}

function errorOf({ body }: ApiResponse): { error_code?: number; message?: string; detail?: string } {
  try {
    return (Array.isArray(body) && JSON.parse(body[0])) || {};
  } catch {
    return {};
  }
}

/** The topic whose readers may see the response. */
function topicOf(service: Service, path: string): string | undefined {
  const name = (service === 'registry' ? SUBJECT : PRODUCE).exec(path)?.[1];
  // The decoded name could match other ACLs, and so could a cut one.
  if (name === undefined || name.includes('%') || path.length >= PATH_LENGTH_MAX) return undefined;
  return (service === 'registry' ? topicOfSubject(name) : name) || undefined;
}

/** null: healthy clients get this response too, or it is reported elsewhere. */
function occurrenceOf(
  service: Service,
  request: ApiRequest,
  { caller }: HttpClient,
  response: ApiResponse,
): Occurrence | null {
  const { status } = response;
  const path = pathOf(request);
  const call = `${request.method} ${path}`;
  const { detail = '', error_code: errorCode, message = detail } = errorOf(response);
  const isMissing = status === 404;
  if (isMissing && (request.method === 'DELETE' || OPTIONAL.test(path))) return null;
  // rejected-schemas.ts knows more about these.
  const isInvalid = errorCode === 42201 || response.cause === 'invalid-schema';
  if (service === 'registry' && (status === 409 || isInvalid)) return null;
  if (response.cause === 'topic-exists') return null;
  const { code, title } = SERVICES[service];
  const cause = `${title} responded to ${call} with status ${status}`;
  const topic = topicOf(service, path);
  const isSchemaMissing = isMissing && service === 'registry';
  return {
    code,
    severity: 'error',
    subject: { type: 'cluster', name: `${call} ${status}` },
    topic,
    clientId: null,
    address: caller.clientAddress,
    user: principalText(caller.principal),
    request: call,
    error: `HTTP ${status}`,
    cause: message ? `${cause}: ${message.replace(/(?<![.?!])$/, '.')}` : `${cause}.`,
    // The message may quote a record or a setting.
    loggedCause: `${cause}: \`pyralog explain\` has the reason.`,
    audience: topic === undefined || status === 403 ? 'admins' : 'readers',
    remedy: isSchemaMissing ? MISSING_SCHEMA : (REMEDIES[status] ?? CORRECT),
    isNote: isMissing && (!NEEDED.test(call) || isBrief),
    ...(isTransient(status) && { remedy: UNAVAILABLE, isConfirmed: isPersistent, lifetimeMs: 15_000 }),
  };
}

/** Made here, because a function that the log keeps must not hold on to the request. */
const untilSuccess = (failure: { isOver: boolean }) => (): boolean => failure.isOver;

function endFailure(failures: Map<string, { isOver: boolean }>, key: string): void {
  const failure = failures.get(key);
  if (failure !== undefined) failure.isOver = true;
  failures.delete(key);
}

export function reportingProblems(
  service: Service,
  api: Api<HttpClient>,
  problems: Pick<ProblemLog, 'note'>,
): Api<HttpClient> {
  const failures = new Map<string, { isOver: boolean }>();

  function observe(request: ApiRequest, client: HttpClient, response: ApiResponse): void {
    if (response.status < 400 && failures.size === 0) return;
    const key = keyOf(request, client);
    if (response.status < 400) return endFailure(failures, key);
    const occurrence = occurrenceOf(service, request, client, response);
    if (occurrence === null) return;
    const failure = failures.get(key) ?? { isOver: false };
    remember(failures, key, failure);
    problems.note({ ...occurrence, isOver: untilSuccess(failure) });
  }

  return {
    ...api,
    async handle(request, client) {
      try {
        const response = await api.handle(request, client);
        observe(request, client, response);
        return response;
      } catch (error) {
        if (error instanceof RejectedRequestError) observe(request, client, api.errorResponse(error));
        throw error;
      }
    },
  };
}

/** Some clients send their credentials only after a challenge. Then they do so at once, with the same request. */
const untilChallengeIsIgnored =
  (failure: { count: number }) =>
  ({ quietMs }: History): boolean =>
    failure.count >= IGNORED_CHALLENGES_MAX || quietMs >= CHALLENGE_MS;

/** Status 401 is sent before a request reaches the API. Its problem ends when the same request is admitted. */
export function loginProblems(service: Service, problems: Pick<ProblemLog, 'note'>) {
  const failures = new Map<string, { isOver: boolean; count: number }>();
  const callOf = ({ method, url }: IncomingMessage): string => `${method} ${pathOf({ target: url! })}`;
  const { code, title } = SERVICES[service];

  function onUnauthenticated(request: IncomingMessage, address: string, reason: string | null): void {
    const call = callOf(request);
    const key = `${address} ${call}`;
    const failure = failures.get(key) ?? { isOver: false, count: 0 };
    failure.count++;
    remember(failures, key, failure);
    problems.note({
      code,
      severity: 'error',
      subject: { type: 'cluster', name: `${call} 401` },
      clientId: null,
      address,
      user: null,
      request: call,
      error: 'HTTP 401',
      cause: `${title} responded to ${call} with status 401: ${reason ?? 'the request has no credentials'}.`,
      remedy: CREDENTIALS,
      audience: 'admins',
      isOver: untilSuccess(failure),
      // Browsers and health checks come without credentials.
      ...(reason === null && { isNote: !NEEDED.test(call), isConfirmed: untilChallengeIsIgnored(failure) }),
    });
  }

  const observing =
    (listener: AdmittedListener): AdmittedListener =>
    (request, response, client) => {
      if (failures.size > 0) endFailure(failures, `${client.caller.clientAddress} ${callOf(request)}`);
      listener(request, response, client);
    };

  return { onUnauthenticated, observing };
}

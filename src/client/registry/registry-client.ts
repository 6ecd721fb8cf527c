/** An HTTP client for any schema registry with Confluent's API. */

import type { Agent, IncomingMessage } from 'node:http';
import type { TlsSettings } from '../../host/host';
import { explainSelfSigned } from '../../host/node/self-signed';
import { withSocketOptions } from '../../host/node/socket-options';
import type { SchemaType } from '../../schema/format';
import { version } from '../../version';

export interface RegistryOptions {
  /** Equivalent addresses without credentials. The next one is tried when one cannot be reached. */
  readonly urls: readonly URL[];
  /** The value of the `Authorization` header. */
  readonly authorization: string | null;
  /** For `https` addresses; null trusts Node's default CAs. */
  readonly tls: TlsSettings | null;
  /** For each attempt, including its response. */
  readonly timeoutMs: number;
}

export interface SchemaReference {
  readonly name: string;
  readonly subject: string;
  readonly version: number;
}

export interface SchemaContent {
  readonly schema: string;
  /** AVRO if absent. */
  readonly schemaType?: SchemaType;
  readonly references?: readonly SchemaReference[];
  /** Only in responses, and not in those of older registries. */
  readonly guid?: string;
}

export interface SubjectVersion extends SchemaContent {
  readonly subject: string;
  readonly version: number;
  readonly id: number;
  readonly metadata?: object | null;
  readonly ruleSet?: object | null;
  /** Older registries do not report it. */
  readonly deleted?: boolean;
}

export type Version = number | 'latest';
export type Query = Readonly<Record<string, string | boolean | undefined>>;

export class RegistryError extends Error {
  override readonly name = 'RegistryError';
  readonly code = 'REGISTRY';

  /**
   * @param status  The HTTP status; 0 if there was no usable response.
   * @param errorCode  The registry's `error_code`, for instance 40401; otherwise the status.
   */
  constructor(
    message: string,
    readonly status = 0,
    readonly errorCode = status,
  ) {
    super(message);
  }
}

const CONTENT_TYPE = 'application/vnd.schemaregistry.v1+json';
/** A registry gives up a write after our default timeout. Its error names the cause, so the client waits a little longer. */
const WRITE_GRACE_MS = 2_000;
const RESPONSE_BYTES_MAX = 64 * 1024 * 1024;

type Check = (body: unknown) => boolean;
const member = (body: unknown, name: string): unknown => (body as Record<string, unknown> | null)?.[name];
const isNumber: Check = (body) => Number.isInteger(body);
const isString: Check = (body) => typeof body === 'string';
const listOf =
  (check: Check): Check =>
  (body) =>
    Array.isArray(body) && body.every(check);
const isSubjectAndVersion: Check = (body) =>
  isString(member(body, 'subject')) && isNumber(member(body, 'version'));
const isReference: Check = (body) => isString(member(body, 'name')) && isSubjectAndVersion(body);
const isContent: Check = (body) =>
  isString(member(body, 'schema')) && listOf(isReference)(member(body, 'references') ?? []);
const hasId: Check = (body) => isNumber(member(body, 'id'));
const isVersion: Check = (body) => isContent(body) && hasId(body) && isNumber(member(body, 'version'));

/** An unqualified reference is in the context of the subject that refers to it. */
export const subjectOfReference = (parent: string, { subject }: SchemaReference): string =>
  subject.startsWith(':.') ? subject : (/^:\.[^:]*:/.exec(parent)?.[0] ?? '') + subject;

const subjectPath = (subject: string): string => `/subjects/${encodeURIComponent(subject)}`;

/** Every method rejects with `RegistryError`. Connections are kept until `close`. */
export class RegistryClient {
  readonly #agents = new Map<string, Agent>();
  /** The index of the address that responded last. */
  #current = 0;
  #isClosed = false;

  constructor(private readonly options: RegistryOptions) {}

  subjects(query: Query = {}): Promise<string[]> {
    return this.request('GET', '/subjects', query, null, listOf(isString));
  }

  versions(subject: string, query: Query = {}): Promise<number[]> {
    return this.request('GET', `${subjectPath(subject)}/versions`, query, null, listOf(isNumber));
  }

  version(subject: string, version: Version, query: Query = {}): Promise<SubjectVersion> {
    return this.request('GET', `${subjectPath(subject)}/versions/${version}`, query, null, isVersion);
  }

  /** @param query  `subject` selects the context of the id. */
  schemaById(id: number, query: Query = {}): Promise<SchemaContent> {
    return this.request('GET', `/schemas/ids/${id}`, query, null, isContent);
  }

  schemaByGuid(guid: string, query: Query = {}): Promise<SchemaContent> {
    return this.request('GET', `/schemas/guids/${encodeURIComponent(guid)}`, query, null, isContent);
  }

  /**
   * The versions that have the schema with this id or GUID, also soft-deleted ones. Empty for an unknown schema.
   *
   * @param subject  Selects the context of an id, if it has that id.
   */
  async versionsWith(
    schema: number | string,
    subject: string,
  ): Promise<readonly Pick<SubjectVersion, 'subject' | 'version'>[]> {
    const list = <T>(path: string, query: Query, check: Check): Promise<T[]> =>
      this.request<T[]>('GET', path, query, null, listOf(check)).catch((error: unknown) => {
        if (error instanceof RegistryError && error.status === 404) return [];
        throw error;
      });
    if (typeof schema === 'string') {
      const [found] = await list<{ id: number; context?: string }>(`/schemas/guids/${schema}/ids`, {}, hasId);
      return found === undefined ? [] : this.versionsWith(found.id, `:${found.context ?? '.'}:`);
    }
    const find = (query: Query) =>
      list<SubjectVersion>(`/schemas/ids/${schema}/versions`, query, isSubjectAndVersion);
    const found = await find({ deleted: true, subject });
    return found.length > 0 ? found : find({ deleted: true });
  }

  /** Registries before Confluent 8 respond with the id alone. */
  register(
    subject: string,
    content: SchemaContent,
    query: Query = {},
  ): Promise<Partial<SubjectVersion> & { readonly id: number }> {
    return this.request('POST', `${subjectPath(subject)}/versions`, query, content, hasId);
  }

  lookUp(subject: string, content: SchemaContent, query: Query = {}): Promise<SubjectVersion> {
    return this.request('POST', subjectPath(subject), query, content, isVersion);
  }

  /** @param version  null checks against the versions that registering would check against. */
  checkCompatibility(
    subject: string,
    version: Version | null,
    content: SchemaContent,
    query: Query = {},
  ): Promise<{ readonly is_compatible: boolean; readonly messages?: readonly string[] }> {
    const path = `/compatibility${subjectPath(subject)}/versions${version === null ? '' : `/${version}`}`;
    const isResult: Check = (body) =>
      typeof member(body, 'is_compatible') === 'boolean' && listOf(isString)(member(body, 'messages') ?? []);
    return this.request('POST', path, { ...query, verbose: true }, content, isResult);
  }

  deleteSubject(subject: string, query: Query = {}): Promise<number[]> {
    return this.request('DELETE', subjectPath(subject), query, null, listOf(isNumber));
  }

  deleteVersion(subject: string, version: Version, query: Query = {}): Promise<number> {
    return this.request('DELETE', `${subjectPath(subject)}/versions/${version}`, query, null, isNumber);
  }

  /** Any route. Parameters that are undefined or false are left out. Redirects are not followed. */
  async request<T>(
    method: string,
    path: string,
    query: Query,
    body: object | null,
    check: Check,
  ): Promise<T> {
    const parameters = Object.entries(query).filter(([, value]) => value !== undefined && value !== false);
    const search = new URLSearchParams(
      parameters.map(([name, value]): [string, string] => [name, String(value)]),
    );
    const target = parameters.length === 0 ? path : `${path}?${search}`;
    const { urls } = this.options;
    const first = this.#current;
    const failures: string[] = [];
    for (let attempt = 0; attempt < urls.length; attempt++) {
      const index = (first + attempt) % urls.length;
      const url = urls[index]!;
      try {
        const { status, text } = await this.#send(url, method, target, body);
        this.#current = index;
        return bodyOf(url, status, text, check) as T;
      } catch (error) {
        if (error instanceof RegistryError) throw error;
        const { code, message } = error as NodeJS.ErrnoException;
        failures.push(`${url.origin}: ${message.trim() || code}`);
        // The first deletion may have taken effect, and a second one of `latest` would delete another version.
        if (method === 'DELETE' && code !== 'ECONNREFUSED' && code !== 'ENOTFOUND') break;
      }
    }
    throw new RegistryError(`Cannot reach the schema registry at ${failures.join('; ')}`);
  }

  /** Also ends the requests in progress. */
  close(): void {
    this.#isClosed = true;
    for (const agent of this.#agents.values()) agent.destroy();
    this.#agents.clear();
  }

  async #send(url: URL, method: string, target: string, body: object | null) {
    const { authorization, tls } = this.options;
    const timeoutMs = this.options.timeoutMs + (method === 'GET' ? 0 : WRITE_GRACE_MS);
    const isSecure = url.protocol === 'https:';
    const http = isSecure ? await import('node:https') : await import('node:http');
    const secure =
      isSecure && tls !== null ? (await import('../../host/node/secure-server')).clientOptions : null;
    if (this.#isClosed) throw new RegistryError('The client of the schema registry is closed');
    let agent = this.#agents.get(url.protocol);
    if (agent === undefined) {
      // With a timeout the agent drops idle connections before the server does.
      agent = new http.Agent({ ...secure?.(tls!), keepAlive: true, timeout: 4000 });
      this.#agents.set(url.protocol, agent);
    }
    const headers = {
      accept: `${CONTENT_TYPE}, application/json`,
      'user-agent': `pyralog/${version}`,
      ...(body === null ? {} : { 'content-type': CONTENT_TYPE }),
      ...(authorization === null ? {} : { authorization }),
    };
    const path = url.pathname.replace(/\/+$/, '') + target;
    const request = http
      .request(url, { agent, headers, method, path })
      .on('socket', withSocketOptions)
      .on('error', explainSelfSigned);
    let timeout: Error | null = null;
    // One deadline for connecting, sending and reading.
    const timer = setTimeout(() => {
      timeout = new Error(`no response within ${timeoutMs} ms`);
      request.destroy(timeout);
    }, timeoutMs);
    try {
      const response = await new Promise<IncomingMessage>((resolve, reject) => {
        request.on('response', resolve).on('error', reject);
        request.end(body === null ? undefined : JSON.stringify(body));
      });
      return { status: response.statusCode!, text: await textOf(response) };
    } catch (error) {
      throw timeout ?? error;
    } finally {
      clearTimeout(timer);
    }
  }
}

async function textOf(response: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = [];
  let sizeBytes = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    sizeBytes += chunk.length;
    if (sizeBytes > RESPONSE_BYTES_MAX)
      throw new RegistryError(
        `The schema registry's response exceeds the limit of ${RESPONSE_BYTES_MAX} bytes`,
      );
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString();
}

function bodyOf(url: URL, status: number, text: string, check: Check): unknown {
  let body: unknown;
  try {
    body = JSON.parse(text);
  } catch {
    body = undefined;
  }
  const isSuccess = status >= 200 && status < 300;
  if (isSuccess && check(body)) return body;
  const [errorCode, message] = [member(body, 'error_code'), member(body, 'message')];
  if (!isSuccess && typeof errorCode === 'number' && typeof message === 'string')
    throw new RegistryError(`${message} (registry error ${errorCode})`, status, errorCode);
  const problem =
    status === 401 || status === 403 ? 'denies access' : 'does not respond like a schema registry';
  throw new RegistryError(`${url.origin} ${problem} (HTTP status ${status})`, isSuccess ? 0 : status);
}

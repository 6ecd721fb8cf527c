/** One request, as the handlers see it. */
import type { RoutePattern } from '../../../http/route-table';
import type { RegistryAccess, RegistryAction } from '../access';
import type { Registry } from '../registry';
import { RegistryError, RegistryErrorCode } from '../state/errors';
import { parseInt32 } from '../state/fields';
import { normalizeSubject, referencedSubject } from '../state/names';
import type { RegistryView } from '../state/view';
import { authorizedSubject } from '../subject-names';
import type { ApiRequest } from './messages';

/** An item of a list, which refers to the registry's own strings. */
const ITEM_BYTES = 64;

export interface ServerInfo {
  clusterId(): string;
}

/** A body that is sent as it is. */
export class RawBody {
  constructor(
    readonly text: string,
    readonly headers: Readonly<Record<string, string>> = {},
  ) {}
}

export interface Route extends RoutePattern {
  /** The query parameters that the handler may read. */
  readonly query: readonly string[];
  /**
   * - `none`: needs no state, or only writes.
   * - `current`: catches up with the writer first.
   * - `local-first`: catches up and runs again only after a miss. For data that never changes.
   * - `current-or-hit`: as `current`; while the writer is unreachable, a hit in the local state is enough.
   */
  readonly consistency: 'none' | 'current' | 'local-first' | 'current-or-hit';
  /** Returns or resolves to a value to send as JSON, a RawBody, or undefined for status 204. */
  handle(call: Call): unknown;
}

/** @param line  For instance `GET /schemas/ids/:id?subject&format`. */
export function route(line: string, consistency: Route['consistency'], handle: Route['handle']): Route {
  const [method, path, query] = line.split(/[ ?]/);
  return {
    method: method as Route['method'],
    path: path!,
    query: query?.split('&') ?? [],
    consistency,
    handle,
  };
}

export interface Target {
  readonly route: Route;
  readonly params: Readonly<Record<string, string>>;
  readonly query: URLSearchParams;
  /** From a `/contexts/{context}` prefix. */
  readonly context: string | null;
}

export class Call {
  /** Set if the route runs although the writer is unreachable. */
  writerError: unknown = null;
  readonly access: RegistryAccess;
  readonly params: Target['params'];
  readonly #required: (readonly [RegistryAction, string | null])[] = [];

  constructor(
    readonly registry: Registry,
    readonly server: ServerInfo,
    readonly request: ApiRequest,
    private readonly target: Target,
  ) {
    this.access = request.access;
    this.params = target.params;
  }

  get state(): RegistryView {
    return this.registry.state;
  }

  get hasContext(): boolean {
    return this.target.context !== null;
  }

  all(name: string): readonly string[] {
    if (!this.target.route.query.includes(name))
      throw new Error(`the route does not declare the parameter ${name}`);
    return this.target.query.getAll(name);
  }

  text(name: string): string | undefined {
    return this.all(name)[0];
  }

  /** Anything but `true` is false, as in Confluent. */
  flag(name: string): boolean {
    return this.text(name)?.toLowerCase() === 'true';
  }

  integer(name: string, fallback: number): number {
    const text = this.text(name) ?? '';
    const value = text === '' ? fallback : parseInt32(text);
    // Confluent's status for a parameter of the wrong type.
    if (value === null)
      throw new RegistryError(RegistryErrorCode.NOT_FOUND, `${name} must be a 32-bit integer`);
    return value;
  }

  /** A `limit` outside 1 to `limitMax` counts as `limitMax`. Only the page outlasts this turn, so only it is charged. */
  page<T>(items: readonly T[], limitMax = Number.POSITIVE_INFINITY): readonly T[] {
    const offset = this.integer('offset', 0);
    const limit = this.integer('limit', -1);
    if (offset < 0) throw new RegistryError(RegistryErrorCode.BAD_REQUEST, 'offset must not be negative');
    const page = items.slice(offset, offset + (limit > 0 && limit <= limitMax ? limit : limitMax));
    this.request.memory?.chargeListing(ITEM_BYTES * page.length);
    return page;
  }

  /** Puts a name without a context into the context of the path. */
  qualify(name: string): string {
    const { context } = this.target;
    return context === null ? normalizeSubject(name) : referencedSubject(context, name);
  }

  /** The subject of the path, or the target of its alias. The caller needs the permission for both. */
  subject(action: RegistryAction, name = this.params.subject!): string {
    return authorizedSubject(this.state, this.qualify(name), (subject) => this.require(action, subject));
  }

  require(action: RegistryAction, subject: string | null): void {
    this.#check(action, subject);
    this.#required.push([action, subject]);
  }

  /** For the end of a wait that the client controls, during which the subject may have passed to another owner. */
  requireAgain(): void {
    for (const [action, subject] of this.#required) this.#check(action, subject);
  }

  #check(action: RegistryAction, subject: string | null): void {
    if (!this.access.may(action, subject))
      throw forbidden(this.access, action, subject === null ? 'the registry' : `subject '${subject}'`);
  }
}

const TOPIC_OPERATIONS: Readonly<Record<RegistryAction, string>> = {
  describe: 'Describe',
  read: 'Read or Write',
  register: 'Write',
  delete: 'Delete',
  'describe-config': 'DescribeConfigs',
  'alter-config': 'AlterConfigs',
};

export function forbidden(
  { principal = 'The caller' }: RegistryAccess,
  action: RegistryAction,
  resource: string,
): RegistryError {
  const rule =
    resource === 'the registry'
      ? 'It follows the ACLs of the cluster'
      : `It needs ${TOPIC_OPERATIONS[action]} on the topic that has the subject's name, without -key or -value`;
  const message = `${principal} lacks the permission '${action}' for ${resource}. ${rule}`;
  return new RegistryError(RegistryErrorCode.FORBIDDEN, message);
}

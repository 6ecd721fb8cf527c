/** Matches requests against a list of routes. Pure: the admin port and the public APIs share it. */
import type { RequestError } from './response';

export interface RoutePattern {
  /** A GET route also serves HEAD. */
  readonly method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';
  /**
   * `:name` matches one non-empty segment, which is percent-decoded. A final `*name` matches the rest of the
   * path, which is not decoded. Other segments must be equal as sent.
   */
  readonly path: string;
}

export type PathParams = Readonly<Record<string, string>>;

/** With an `error`, the route is the first one of the path. */
export type Match<R> =
  | { readonly route: R; readonly error: null; readonly params: PathParams }
  | { readonly route: R; readonly error: RequestError };

export class RouteTable<R extends RoutePattern> {
  readonly #paths = new Map<string, { readonly pattern: readonly string[]; readonly routes: R[] }>();

  /** The first path that matches wins, so specific paths come before general ones. */
  constructor(routes: readonly R[]) {
    for (const route of routes) {
      const entry = this.#paths.get(route.path) ?? { pattern: route.path.split('/'), routes: [] };
      entry.routes.push(route);
      this.#paths.set(route.path, entry);
    }
  }

  /** Returns null if no path matches. */
  match(method: string, path: string): Match<R> | null {
    const segments = path.split('/');
    for (const { pattern, routes } of this.#paths.values()) {
      if (!matchesPath(pattern, segments)) continue;
      const wanted = method === 'HEAD' ? 'GET' : method;
      const route = routes.find((candidate) => candidate.method === wanted);
      if (route === undefined) {
        const allow = routes.flatMap((other) => (other.method === 'GET' ? ['GET', 'HEAD'] : [other.method]));
        const message = `${path} takes ${allow.join(', ')}`;
        return { route: routes[0]!, error: { status: 405, message, allow } };
      }
      const params = paramsOf(pattern, segments);
      if (params === null)
        return { route, error: { status: 400, message: `${path} is not valid percent-encoded UTF-8` } };
      return { route, error: null, params };
    }
    return null;
  }
}

/**
 * Splits a request target. The path loses a trailing slash and repeated leading ones, which clients produce when their
 * base URL ends in a slash.
 */
export function splitTarget(target: string): { readonly path: string; readonly query: string } {
  const mark = target.indexOf('?');
  let end = mark < 0 ? target.length : mark;
  let start = 0;
  while (start + 1 < end && target[start] === '/' && target[start + 1] === '/') start++;
  if (end - start > 1 && target[end - 1] === '/') end--;
  return { path: target.slice(start, end), query: mark < 0 ? '' : target.slice(mark + 1) };
}

function matchesPath(pattern: readonly string[], segments: readonly string[]): boolean {
  if (segments.length < pattern.length) return false;
  for (let index = 0; index < pattern.length; index++) {
    const part = pattern[index]!;
    if (part[0] === '*') return true;
    if (part[0] === ':' ? segments[index] === '' : segments[index] !== part) return false;
  }
  return segments.length === pattern.length;
}

/** Decodes after splitting, so that `%2F` stays within its segment. null: a segment cannot be decoded. */
function paramsOf(pattern: readonly string[], segments: readonly string[]): PathParams | null {
  const params: Record<string, string> = {};
  for (const [index, part] of pattern.entries()) {
    if (part[0] === '*') params[part.slice(1)] = segments.slice(index).join('/');
    if (part[0] !== ':') continue;
    try {
      params[part.slice(1)] = decodeURIComponent(segments[index]!);
    } catch {
      return null;
    }
  }
  return params;
}

/** Checks of broker settings that depend on several keys. */
import { connectUrlsIn, isConnectUrl } from './connect-urls';
import { DIRECT_NETWORKS, directNetworksProblems } from './direct-networks';
import { parseFirstUsers } from './first-users';
import { INITIAL_FEATURES, parseInitialFeatures } from './initial-features';
import { integerValue, listElements } from './keys';
import { DRAINED_BROKERS } from './own-keys';

const groupKinds = ['consumer', 'share', 'streams'] as const;

/**
 * Returns the errors that involve several settings. `value` returns the effective value of any key; each
 * value is already valid on its own.
 */
export function checkBrokerTogether(value: (key: string) => string | null): string[] {
  const problems: string[] = [];
  // The finest unit that is set applies; the coarsest one has a default.
  const least = (keys: readonly string[], low: number, isUnlimited: boolean): void => {
    const key = keys.find((name) => value(name) !== null)!;
    const text = value(key)!;
    if (integerValue(text) >= low || (isUnlimited && integerValue(text) < 0)) return;
    const expected = `${isUnlimited ? '-1 (unlimited) or ' : ''}at least ${low}`;
    problems.push(`Invalid value ${text} for configuration ${key}: expected ${expected}`);
  };
  least(['log.retention.ms', 'log.retention.minutes', 'log.retention.hours'], 1, true);
  least(['log.roll.ms', 'log.roll.hours'], 1, false);
  least(['log.roll.jitter.ms', 'log.roll.jitter.hours'], 0, false);
  for (const key of ['socket.receive.buffer.bytes', 'socket.send.buffer.bytes']) {
    const size = integerValue(value(key)!);
    if (size < 1 && size !== -1)
      problems.push(
        `Invalid value ${size} for configuration ${key}: expected -1 (the system chooses) or at least 1`,
      );
  }
  const overrides = value('max.connections.per.ip.overrides') ?? '';
  for (const element of listElements(overrides)) {
    if (/^[\w%.:-]+:\d+$/.test(element)) continue;
    problems.push(
      `Invalid value ${overrides} for configuration max.connections.per.ip.overrides: expected address:count`,
    );
  }
  if (integerValue(value('max.connections.per.ip')!) === 0 && listElements(overrides).length === 0) {
    problems.push(
      'Invalid value 0 for configuration max.connections.per.ip: nobody could connect without max.connections.per.ip.overrides',
    );
  }
  problems.push(...directNetworksProblems(value(DIRECT_NETWORKS) ?? ''));
  const proxies = 'console.trusted.proxies';
  problems.push(...directNetworksProblems(value(proxies) ?? '', proxies));
  if (
    !/^(?:\/(?!\.)[\w.~-]+)*\/?$/.test(value('console.base.path')!.trim()) ||
    /^\/console(?:\/|$)/.test(value('console.base.path')!.trim())
  )
    problems.push(
      `Invalid value ${value('console.base.path')} for configuration console.base.path: expected a path such as /kafka, which does not begin with /console`,
    );
  if (!connectUrlsIn(value('console.connect.url')).every(isConnectUrl))
    problems.push(
      'Invalid value for configuration console.connect.url: expected a URL such as http://connect:8083, or several with commas between them',
    );
  const drained = value(DRAINED_BROKERS) ?? '';
  if (!listElements(drained).every((id) => /^\d+$/.test(id)))
    problems.push(`Invalid value ${drained} for configuration ${DRAINED_BROKERS}: expected broker ids`);
  for (const kind of groupKinds) {
    const key = `group.${kind}.assignment.interval.ms`;
    const wrong = outsideOf(key, value(key)!, `group.${kind}`, 'assignment.interval.ms', value);
    if (wrong !== null) problems.push(wrong);
  }
  const parsers = { 'initial.scram.users': parseFirstUsers, [INITIAL_FEATURES]: parseInitialFeatures };
  for (const [key, parse] of Object.entries(parsers)) {
    try {
      parse(value(key) ?? '');
    } catch (error) {
      problems.push(`Invalid value for configuration ${key}: ${(error as Error).message}`);
    }
  }
  return problems;
}

/**
 * Checks a value against the keys `prefix.min.rest` and `prefix.max.rest`, if they exist. Returns the error
 * message, or null.
 */
export function outsideOf(
  key: string,
  text: string,
  prefix: string,
  rest: string,
  value: (key: string) => string | null,
): string | null {
  for (const bound of ['min', 'max'] as const) {
    const limitKey = `${prefix}.${bound}.${rest}`;
    const limit = value(limitKey);
    if (limit === null) continue;
    const isInside =
      bound === 'min' ? integerValue(text) >= integerValue(limit) : integerValue(text) <= integerValue(limit);
    if (isInside) continue;
    const message = bound === 'min' ? 'at least' : 'no more than';
    return `Invalid value ${text} for configuration ${key}: Value must be ${message} ${limit} (${limitKey})`;
  }
  return null;
}

/** Parses `address:count` pairs, which must be valid. */
export function addressCounts(text: string): ReadonlyMap<string, number> {
  return new Map(
    listElements(text).map((element) => {
      const colon = element.lastIndexOf(':');
      return [element.slice(0, colon), Number(element.slice(colon + 1))];
    }),
  );
}

/**
 * An index of ACLs. The cost of adding one, removing one and deciding a request does not depend on how many there
 * are: only the distinct lengths of name prefixes and of address ranges are iterated.
 */
import { Operation } from './actions';
import { isRange, networkKey, parseAddress, parseRange } from './hosts';

export interface AclRule {
  readonly resourceType: number;
  readonly resourceName: string;
  /** 3 literal, 4 prefixed. */
  readonly patternType: number;
  readonly principal: string;
  readonly host: string;
  readonly operation: number;
  /** 2 deny, 3 allow. */
  readonly permissionType: number;
}

export const LITERAL = 3;
export const PREFIXED = 4;
export const DENY = 2;
export const ALLOW = 3;
export const ANY_NAME = '*';
export const ANY_PRINCIPAL = 'User:*';

export interface Client {
  /** `User:alice` */
  readonly principal: string;
  /** As `hostOf` returns it. */
  readonly host: string;
}

/** `null`: no rule names the resource. */
export type Finding = { readonly isAllowed: boolean; readonly rule: AclRule | null } | null;

/** Rules that differ only in their resource pattern, by `patternKey`. Equivalent ranges share an entry. */
type Patterns = Map<string, readonly AclRule[]>;

/** The rules that apply to one client, operation and resource type. */
interface Applicable {
  readonly denying: readonly Patterns[];
  readonly allowing: readonly Patterns[];
}

const { read, write, alter, alterConfigs, describe, describeConfigs } = Operation;
/** Operations whose ALLOW includes another one. A DENY for them does not deny the other. */
const impliedBy: ReadonlyMap<number, readonly number[]> = new Map([
  [describe, [read, write, Operation.delete, alter]],
  [describeConfigs, [alterConfigs]],
]);

export class RuleBook {
  /** By `subjectKey`. */
  readonly #subjects = new Map<string, Patterns>();
  /** These three count the rules that use each key. */
  readonly #patterns = new Map<string, number>();
  readonly #namePrefixLengths = new Map<number, number>();
  readonly #rangePrefixLengths = new Map<number, number>();
  /** By client, then by resource type and operation. Replaced after each change. */
  #applicable: WeakMap<Client, Map<number, Applicable>> | null = null;

  constructor(rules: Iterable<AclRule>) {
    for (const rule of rules) this.add(rule);
  }

  add(rule: AclRule): void {
    const [subject, pattern] = this.#count(rule, 1);
    const patterns: Patterns = this.#subjects.get(subject) ?? new Map();
    this.#subjects.set(subject, patterns.set(pattern, patterns.get(pattern)?.concat(rule) ?? [rule]));
  }

  /** @param rule  The object that was added. */
  remove(rule: AclRule): void {
    const [subject, pattern] = this.#count(rule, -1);
    const patterns = this.#subjects.get(subject)!;
    const others = patterns.get(pattern)!.filter((other) => other !== rule);
    if (others.length > 0) patterns.set(pattern, others);
    else patterns.delete(pattern);
    if (patterns.size === 0) this.#subjects.delete(subject);
  }

  /** As in Kafka, a DENY wins, and a resource with rules only for other clients is denied too. */
  decide(client: Client, operation: number, resourceType: number, name: string): Finding {
    const keys = [
      patternKey(resourceType, LITERAL, name),
      patternKey(resourceType, LITERAL, ANY_NAME),
      ...this.#prefixKeys(resourceType, name),
    ].filter((key) => this.#patterns.has(key));
    if (keys.length === 0) return null;
    const { allowing, denying } = this.#applicableTo(client, operation, resourceType);
    const denial = findRule(denying, keys);
    if (denial !== null) return { isAllowed: false, rule: denial };
    const rule = findRule(allowing, keys);
    return { isAllowed: rule !== null, rule };
  }

  /** May the client do this to any resource of the type, whether or not it exists? Implied operations do not count. */
  allowsAny(client: Client, operation: number, resourceType: number): boolean {
    const { allowing, denying } = this.#applicableTo(client, operation, resourceType);
    const wildcard = [patternKey(resourceType, LITERAL, ANY_NAME)];
    if (findRule(denying, wildcard) !== null) return false;
    for (const patterns of allowing) {
      for (const [key, [rule]] of patterns) {
        if (rule!.operation !== operation && rule!.operation !== Operation.all) break;
        if (key === wildcard[0]) return true;
        if (findRule(denying, [key, ...this.#prefixKeys(resourceType, rule!.resourceName)]) === null)
          return true;
      }
    }
    return false;
  }

  /** Updates the counts, and returns the rule's subject key and pattern key. */
  #count(rule: AclRule, change: 1 | -1): readonly [string, string] {
    const { host, operation, patternType, permissionType, principal, resourceName, resourceType } = rule;
    this.#applicable = null;
    const pattern = patternKey(resourceType, patternType, resourceName);
    addCount(this.#patterns, pattern, change);
    if (patternType === PREFIXED) addCount(this.#namePrefixLengths, resourceName.length, change);
    // Earlier releases stored any host. An invalid range stays text, which equals no client's address.
    const range = isRange(host) ? parseRange(host) : host;
    if (typeof range !== 'string') addCount(this.#rangePrefixLengths, range.prefixLength, change);
    const hostKey = typeof range === 'string' ? `=${host}` : networkKey(range, range.prefixLength);
    return [subjectKey(resourceType, operation, permissionType, principal, hostKey), pattern];
  }

  #prefixKeys(resourceType: number, name: string): string[] {
    const keys: string[] = [];
    for (const length of this.#namePrefixLengths.keys())
      if (length <= name.length) keys.push(patternKey(resourceType, PREFIXED, name.slice(0, length)));
    return keys;
  }

  #applicableTo(client: Client, operation: number, resourceType: number): Applicable {
    this.#applicable ??= new WeakMap();
    const ofClient = this.#applicable.get(client) ?? new Map<number, Applicable>();
    const cacheKey = resourceType * 256 + operation;
    const cached = ofClient.get(cacheKey);
    if (cached !== undefined) return cached;
    const hostKeys = this.#hostKeysOf(client.host);
    const lookUp = (permission: number, operations: readonly number[]): Patterns[] =>
      operations.flatMap((one) =>
        [client.principal, ANY_PRINCIPAL].flatMap((principal) =>
          hostKeys.flatMap(
            (hostKey) =>
              this.#subjects.get(subjectKey(resourceType, one, permission, principal, hostKey)) ?? [],
          ),
        ),
      );
    const applicable = {
      denying: lookUp(DENY, [operation, Operation.all]),
      allowing: lookUp(ALLOW, [operation, Operation.all, ...(impliedBy.get(operation) ?? [])]),
    };
    this.#applicable.set(client, ofClient.set(cacheKey, applicable));
    return applicable;
  }

  #hostKeysOf(host: string): string[] {
    const keys = [`=${ANY_NAME}`, `=${host}`];
    const address = parseAddress(host);
    for (const length of this.#rangePrefixLengths.keys())
      if (address !== null && length <= address.bits) keys.push(networkKey(address, length));
    return keys;
  }
}

const patternKey = (resourceType: number, patternType: number, name: string): string =>
  `${resourceType} ${patternType} ${name}`;

/** The length separates principal and host, which may both contain any character. */
const subjectKey = (
  type: number,
  operation: number,
  permission: number,
  principal: string,
  hostKey: string,
) => [type, operation, permission, principal.length, principal, hostKey].join(' ');

function addCount<Key>(counts: Map<Key, number>, key: Key, change: number): void {
  const count = (counts.get(key) ?? 0) + change;
  if (count === 0) counts.delete(key);
  else counts.set(key, count);
}

function findRule(subjects: readonly Patterns[], keys: readonly string[]): AclRule | null {
  for (const patterns of subjects) {
    for (const key of keys) {
      const rules = patterns.get(key);
      if (rules !== undefined) return rules[0]!;
    }
  }
  return null;
}

/** `--lenient`: starts with settings that were written for a test broker of another Kafka release. */
import {
  type BrokerConfigInput,
  brokerKeys,
  type LoadedBrokerConfig,
  loadBrokerConfig,
} from '../../config/broker-config';
import { checkValue } from '../../config/keys';
import { baseKeyOfListenerKey } from '../../config/listener-keys';
import { any, exceededBound } from '../../config/rules';

/** Without one of these the broker would serve other addresses or other data than the caller expects. */
const ESSENTIAL = /^(?:listeners|log\.dirs?|node\.id|controller\.quorum\.(?:voters|bootstrap\.servers))$/;

const CLASS_KEY = /\.class(?:\.name)?$/;
/** The broker recognizes Kafka's own classes by their names. */
const FOREIGN_CLASS = /^(?!org\.apache\.kafka\.|kafka\.)./;

/** Adjusts or leaves out each override that cannot be applied, and adds a warning for it. */
export function loadLeniently(input: BrokerConfigInput): LoadedBrokerConfig {
  const overrides = new Map(input.overrides);
  const changes: string[] = [];
  for (const [name, value] of overrides) {
    if (!CLASS_KEY.test(name) || !FOREIGN_CLASS.test(value)) continue;
    overrides.delete(name);
    changes.push(`${name} is ignored: the Java class ${value} cannot be loaded.`);
  }
  // Some checks run only after others have passed.
  for (;;) {
    const loaded = loadBrokerConfig({ ...input, overrides });
    const change = loaded.errors === null ? null : repair(overrides, loaded.errors[0]!);
    if (change === null) {
      const unused = loaded.withoutEffect.map((name) => `${name} has no effect in Pyralog.`);
      return { ...loaded, warnings: [...changes, ...loaded.warnings, ...unused], withoutEffect: [] };
    }
    changes.push(change);
  }
}

/** Changes the first override that the error names. Returns the warning, or null if the error must stand. */
function repair(overrides: Map<string, string>, error: string): string | null {
  const name = error.split(/[\s:=(),]/).find((word) => overrides.has(word));
  if (name === undefined || ESSENTIAL.test(name)) return null;
  const key = brokerKeys.get(baseKeyOfListenerKey(name) ?? name);
  const value = overrides.get(name)!;
  // No release of Kafka accepts a value of the wrong type.
  if (key !== undefined && checkValue({ ...key, rule: any }, value) !== null) return null;
  const nearest = key === undefined ? null : exceededBound(key.rule, Number(value));
  if (nearest === null) {
    overrides.delete(name);
    return `${name} is ignored. ${error}`;
  }
  overrides.set(name, String(nearest));
  return `${name}=${value} is out of range, so ${nearest} is used.`;
}

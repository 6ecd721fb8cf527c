/** Resolves `${provider:path:key}` in settings with the providers named in `config.providers`. */
import { NOT_UTF8 } from '../text/encoding';
import { matchesWithin } from '../text/regex/backtracking';
import { parseJavaPattern } from '../text/regex/java-parser';
import { listElements } from './keys';
import { parseProperties } from './properties';

/** The environment and the files of the machine. */
export interface ConfigSources {
  /** undefined if there is no such environment variable. */
  variable(name: string): string | undefined;
  /** @throws if the file cannot be read. */
  file(path: string): string;
}

export interface FilledSettings {
  readonly settings: ReadonlyMap<string, string>;
  readonly problems: readonly string[];
}

/**
 * Returns the text for a path and a key; undefined if there is none.
 * @throws with a reason.
 */
type Provider = (path: string, key: string) => string | undefined;

/** `param` returns a parameter of the provider. */
type ProviderClass = (sources: ConfigSources, param: (name: string) => string | undefined) => Provider;

/** A client can choose both the pattern and the name in altered settings. */
const ALLOWLIST_STEPS_MAX = 100_000;

const classes: Readonly<Record<string, ProviderClass>> = {
  'org.apache.kafka.common.config.provider.EnvVarConfigProvider': (sources, param) => (path, key) => {
    if (path !== '') throw new Error(`an environment variable has no path ${path}`);
    const allowed = parseJavaPattern(param('allowlist.pattern') ?? '.*');
    return matchesWithin(ALLOWLIST_STEPS_MAX, allowed, key) ? sources.variable(key) : undefined;
  },
  'org.apache.kafka.common.config.provider.FileConfigProvider': (sources, param) => (path, key) => {
    const value = parseProperties(sources.file(allowedPath(path, param))).get(key);
    if (value?.includes('\ufffd')) throw new Error(`${path} is ${NOT_UTF8}: save it as UTF-8`);
    return value;
  },
  'org.apache.kafka.common.config.provider.DirectoryConfigProvider': (sources, param) => (path, key) =>
    sources.file(allowedPath(`${path}/${key}`, param)),
};

function allowedPath(path: string, param: (name: string) => string | undefined): string {
  const allowed = listElements(param('allowed.paths') ?? '');
  const isInside = allowed.some(
    (folder) => path === folder || path.startsWith(`${folder.replace(/\/$/, '')}/`),
  );
  if (allowed.length === 0 || (isInside && !path.split(/[/\\]/).includes('..'))) return path;
  throw new Error(`allowed.paths does not allow ${path}`);
}

/** Name of the provider, path and key; the path may be missing. */
const variablePattern = /\$\{([^}:]*):(?:([^}:]*):)?([^}]*)\}/g;

export function fillVariables(settings: ReadonlyMap<string, string>, sources: ConfigSources): FilledSettings {
  const problems: string[] = [];
  const names = listElements(settings.get('config.providers') ?? '');
  if (names.length === 0) return { settings, problems };
  const lookUp = (name: string, path: string, key: string): string => {
    const prefix = `config.providers.${name}`;
    const className = settings.get(`${prefix}.class`)?.trim() ?? '';
    const open = Object.hasOwn(classes, className) ? classes[className]! : null;
    if (open === null)
      throw new Error(`${prefix}.class=${className} is not one of ${Object.keys(classes).join(', ')}`);
    const value = open(sources, (param) => settings.get(`${prefix}.param.${param}`))(path, key);
    if (value === undefined) throw new Error(`${name} has no ${key}`);
    return value;
  };
  const filled = new Map<string, string>();
  for (const [setting, text] of settings) {
    const value = text.replace(
      variablePattern,
      (variable, name: string, path: string | undefined, key: string) => {
        if (!names.includes(name)) return variable;
        try {
          return lookUp(name, path ?? '', key);
        } catch (error) {
          // The rest of the value may hold passwords.
          problems.push(`${setting}: cannot resolve ${variable}: ${(error as Error).message}`);
          return variable;
        }
      },
    );
    filled.set(setting, value);
  }
  return { settings: filled, problems };
}

/** Secrets for which any text works. A wrong password of a key store fails by itself, and JAAS lines have their own check. */
const CHOSEN_SECRETS: readonly string[] = [
  'admin.token',
  'delegation.token.secret.key',
  'initial.scram.users',
];

/**
 * Returns a message for each secret with a variable that no provider resolves: its text, which is easy to guess, would
 * become the secret. `settings` are those before `fillVariables`, because a resolved value may contain anything.
 */
export function unresolvedSecrets(settings: ReadonlyMap<string, string>, hasSources: boolean): string[] {
  const providers = hasSources ? listElements(settings.get('config.providers') ?? '') : [];
  const remedy = hasSources
    ? 'name its provider in config.providers, or write the secret itself'
    : 'write the secret itself';
  return CHOSEN_SECRETS.filter((key) => {
    const rest = (settings.get(key) ?? '').replace(variablePattern, (variable, name: string) =>
      providers.includes(name) ? '' : variable,
    );
    return /\$\{[^}]*\}/.test(rest);
  }).map((key) => `${key} has a variable that no provider resolves: ${remedy}.`);
}

/**
 * Security variables that the selected image would drop, because they follow the convention of another image or are
 * ambiguous. They are applied, or they fail the start.
 */
import { brokerKeys } from '../broker-config';
import { listenerProtocols, overrideOf } from '../listener-overrides';
import { isRestrictingKey, isSecurityKey } from '../security-settings';
import { withSecrets } from './secrets';
import { type ContainerSources, type ImageSettings, settingOf } from './variables';

export function withSecurityVariables(image: ImageSettings, sources: ContainerSources): ImageSettings {
  const settings = new Map(image.settings);
  const variableOf = new Map(image.variableOf);
  const [warnings, problems] = [[...image.warnings], [...image.problems]];
  const listeners = [...listenerProtocols((key) => settings.get(key) ?? null).keys()];
  const settingByVariable = new Map([...image.variableOf].map(([setting, variable]) => [variable, setting]));
  const handled = new Set<string>();
  const apply = (variable: string, name: string, value: string, isRestricting: boolean): void => {
    const current = settings.get(name);
    if (current === undefined && widensAcls(name, value) && image.settings.has('authorizer.class.name')) {
      problems.push(
        `${variable} would grant access, but the image ignores it: rename it as the image expects, or remove it`,
      );
    } else if (current === undefined) {
      settings.set(name, value);
      variableOf.set(name, variable);
      warnings.push(`${variable} is applied as ${name}, although the image would ignore it`);
    } else if (current.trim() !== value.trim()) {
      (isRestricting ? problems : warnings).push(
        `${variable} contradicts ${variableOf.get(name) ?? `${name} in the mounted file`}: remove one of them`,
      );
    }
    handled.add(variable);
  };
  for (const [variable, value] of sources.variables) {
    const meant = value.trim() === '' ? null : meaningOf(variable, listeners);
    const used = settingByVariable.get(variable);
    if (meant === null || used === meant.name) continue;
    const isRestricting = isRestrictingKey(meant.key);
    // A listener's other keys stay as the image spells them: an ignored JAAS line must not replace a working file.
    if (used !== undefined && !isRestricting) continue;
    if (used !== undefined) settings.delete(used);
    apply(variable, meant.name, value, isRestricting);
  }
  // The variables that name files in the Apache and Confluent images.
  const unknown = image.unknown.filter((variable) => !handled.has(variable));
  const variables = new Map([...sources.variables].filter(([variable]) => unknown.includes(variable)));
  const files = withSecrets(
    { settings: new Map(settings), variableOf: new Map(), unknown },
    { ...sources, variables },
  );
  for (const [name, variable] of files.variableOf)
    apply(variable, name, files.settings.get(name)!, isRestrictingKey(name));
  return {
    settings,
    variableOf,
    unknown: unknown.filter((variable) => !handled.has(variable)),
    warnings,
    problems: [...problems, ...files.problems],
  };
}

const widensAcls = (name: string, value: string): boolean =>
  name === 'super.users' ||
  (name === 'allow.everyone.if.no.acl.found' && value.trim().toLowerCase() !== 'false');

/** The security setting that a variable names in the convention of any image. */
function meaningOf(variable: string, listeners: readonly string[]): { name: string; key: string } | null {
  const rest = /^KAFKA_(?:CFG_)?(.+)/.exec(variable)?.[1];
  if (rest === undefined) return null;
  const name = settingOf(
    rest
      .replace(/^TLS_(\w+)_CLIENT_AUTH$/, 'LISTENER_NAME_$1_SSL_CLIENT_AUTH')
      .replace(/^TLS_(?=CLIENT_AUTH$)/, 'SSL_'),
  );
  const override = overrideOf(name, listeners);
  if (override !== null) {
    const { effectiveName, key } = override;
    // A key that no listener can override is reported with the other settings.
    return effectiveName === key || !brokerKeys.has(key) ? null : { name: effectiveName, key };
  }
  return brokerKeys.has(name) && isSecurityKey(name) ? { name, key: name } : null;
}

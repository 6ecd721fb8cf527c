/** Says why a variable that names a real setting has no effect, or one that the user may not expect. */
import { brokerKeys } from '../broker-config';
import { baseKeyOfListenerKey } from '../listener-keys';
import { lossWarning, CLEANUP_POLICY as POLICY } from '../retention-settings';
import { type ContainerSources, type ImageSettings, settingOf, variableFor } from './variables';

/** @param prefix  That of the variables which the image reads. */
export function ignoredVariables(
  image: ImageSettings,
  { variables }: ContainerSources,
  imageName: string,
  prefix: string,
): { readonly unknown: string[]; readonly warnings: string[] } {
  const warnings: string[] = [];
  const unknown = image.unknown.filter((variable) => {
    const setting = realSettingOf(variable);
    if (setting === null || variable === variableFor(prefix, setting)) return true;
    warnings.push(
      `${variable} is ignored, as in the ${imageName} image, whose conventions these variables follow. ` +
        `To apply it, rename it to ${variableFor(prefix, setting)}${lossWarning(setting, variables.get(variable)!)}`,
    );
    return false;
  });
  const used = new Set([...image.variableOf.values(), ...image.unknown]);
  const empty: string[] = [];
  for (const [variable, value] of variables) {
    const setting = used.has(variable) ? null : realSettingOf(variable);
    if (setting === null) continue;
    const other = image.variableOf.get(setting);
    if (value.trim() === '') empty.push(variable);
    else if (other !== undefined && value.trim() !== image.settings.get(setting)?.trim())
      warnings.push(`${variable} is ignored, because ${other} gives the same setting another value`);
  }
  if (variables.get(image.variableOf.get(POLICY) ?? '')?.trim() === '')
    warnings.push(
      `${image.variableOf.get(POLICY)} is empty, which turns off retention and compaction, as in Kafka`,
    );
  if (empty.length > 0) warnings.push(`Ignoring variables that are empty: ${empty.join(', ')}`);
  return { unknown, warnings };
}

/** The empty variables, by the setting that each names. */
export function emptyVariablesOf({ variables }: ContainerSources): ReadonlyMap<string, string> {
  return new Map(
    [...variables].flatMap(([variable, value]) => {
      const setting = value.trim() === '' ? realSettingOf(variable) : null;
      return setting === null ? [] : [[setting, variable] as const];
    }),
  );
}

/** The setting that a variable names in the convention of any image. */
export function realSettingOf(variable: string): string | null {
  const name = settingOf(/^KAFKA_(?:CFG_)?(.+)/.exec(variable)?.[1] ?? '');
  return brokerKeys.has(baseKeyOfListenerKey(name) ?? name) ? name : null;
}

/**
 * The properties files that the images' setup steps write from the variables. Start scripts pass such a file to
 * `kafka-storage`, and edit it before the broker starts.
 */
import { type ContainerSources, type ImageSettings, propertiesAt } from './variables';

/** Marks such a file. `docker/start-files/own/changes.sh` has the same line. */
export const GENERATED_MARK = '# Generated from the variables of the container.';

/** The last step of Confluent's and Bitnami's images names its file here, because it reads nothing else in those images. */
export const GENERATED_VARIABLE = 'PYRALOG_GENERATED_FILE';

/** Where the content that a generated file has replaced is kept. */
export const originalOf = (path: string): string => `${path}.original`;

export const isGenerated = ({ file }: Pick<ContainerSources, 'file'>, path: string): boolean =>
  Buffer.from(file(path) ?? []).includes(GENERATED_MARK);

/** The file from which the broker is to start; null if there is none. */
export function generatedFile(sources: ContainerSources): ReturnType<typeof propertiesAt> {
  const path = sources.variables.get(GENERATED_VARIABLE) ?? '';
  return path !== '' && isGenerated(sources, path) ? propertiesAt(sources, path) : null;
}

/** The file overrides the variables: it differs from them only where a script has changed one or the other. */
export function withGeneratedFile(
  image: ImageSettings,
  file: ReturnType<typeof generatedFile>,
): ImageSettings {
  if (file === null) return image;
  const isUnchanged = ([key]: readonly [string, string]): boolean =>
    !file.values.has(key) || file.values.get(key) === image.settings.get(key)?.trimEnd();
  return {
    ...image,
    settings: new Map([...image.settings, ...file.values]),
    variableOf: new Map([...image.variableOf].filter(isUnchanged)),
    warnings: [...image.warnings, ...file.warnings],
    problems: [...image.problems, ...(file.problem === null ? [] : [file.problem])],
  };
}

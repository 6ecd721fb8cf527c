/** The feature levels with which a new cluster starts. `kafka-storage format` sets them. */
import { listElements } from './keys';

export const INITIAL_FEATURES = 'initial.feature.levels';

/** The highest level of each feature that can start lower. */
export const selectableFeatures: ReadonlyMap<string, number> = new Map([
  ['transaction.version', 2],
  ['group.version', 1],
  ['streams.version', 1],
  ['share.version', 2],
]);

/** @throws Error  for an unknown feature or level. */
export function parseInitialFeatures(value: string | null): ReadonlyMap<string, number> {
  return new Map(
    listElements(value ?? '').map((text) => {
      const [, name = '', level] = /^(.+)=(\d+)$/.exec(text) ?? [];
      if (Number(level) <= (selectableFeatures.get(name) ?? -1)) return [name, Number(level)];
      const ranges = [...selectableFeatures].map(([feature, highest]) => `${feature}=0 to ${highest}`);
      throw new Error(`${text} is not one of ${ranges.join(', ')}`);
    }),
  );
}

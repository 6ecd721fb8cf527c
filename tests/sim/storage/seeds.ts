/** Seeds that once failed, or that reach a rule which few runs reach: a test runs them first. */
export const KNOWN_SEEDS: readonly number[] = [
  732, 1119, 12_278, 13_643, 100_040, 100_106, 100_276, 200_209, 200_427, 501_248, 512_349, 800_635, 2580,
  9_200_156, 101_260, 303_676, 407_414, 411_081, 606_391, 608_368, 703_142,
];

/**
 * The same for short runs that end with a damaged file (`--damage`): exchanged files, an old manifest or
 * journal file, a truncated entry without records.
 */
export const KNOWN_DAMAGE_SEEDS: readonly number[] = [
  806_191, 808_732, 809_384, 820_770, 2_123_540, 3_105_019, 3_121_656, 3_135_637, 6_105_519,
];

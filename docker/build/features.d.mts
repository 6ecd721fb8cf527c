import type { BuildOptions, BuildResult, Plugin } from 'esbuild';

/**
 * Builds the features and the console's page without writing them. `plugin` links other bundles to them.
 *
 * @param options  Must have `absWorkingDir`, `outdir`, `inject`, and `plugins` that resolve `bundle:FILE`.
 */
export function buildFeatures(options: BuildOptions): Promise<{
  readonly plugin: Plugin;
  readonly results: readonly BuildResult<{ write: false; metafile: true }>[];
}>;

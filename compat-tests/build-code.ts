import { ensureBuilt } from '../tests/support/fresh-build.cjs';

/** Brings the bundles in dist/ up to date, for a suite that starts a broker. */
export const buildCode = async (): Promise<void> => ensureBuilt(process.cwd());

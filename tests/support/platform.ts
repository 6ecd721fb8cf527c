/** For tests of what only some systems have. Elsewhere they are reported as skipped. */

export const isWindows = process.platform === 'win32';
export const isLinux = process.platform === 'linux';

export const testIf = (isPossible: boolean): jest.It => (isPossible ? test : test.skip);

/** Windows has no modes, FIFOs, signals, sh or directory syncs, and an ordinary user cannot create symbolic links there. */
export const unixTest = testIf(!isWindows);

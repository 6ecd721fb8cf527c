/** The native part of fs-native-extensions. The single executable replaces this file. */
import { dirname, join } from 'node:path';

export interface FileLockAddon {
  /** A length of 0 means the whole file. @throws a system error, also if the file is locked. */
  tryLock(descriptor: number, offset: number, length: number, isExclusive: boolean): void;
}

/** The package's own loader reads six more packages to find this path, which would slow every start. */
export function addonPath(): string {
  const folder = dirname(require.resolve('fs-native-extensions'));
  return join(folder, 'prebuilds', `${process.platform}-${process.arch}`, 'fs-native-extensions.node');
}

/** @throws if there is no binary for this system. */
export const loadAddon = (): FileLockAddon => require(addonPath());

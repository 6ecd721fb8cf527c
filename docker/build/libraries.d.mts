export interface Library {
  readonly name: string;
  readonly version: string;
}

/** @param inputs  Paths of source files, relative to `root`. */
export function librariesOf(root: string, inputs: readonly string[]): Library[];

/** @throws if a library has no license file or notice. */
export function licensesOf(libraries: readonly Library[]): string;

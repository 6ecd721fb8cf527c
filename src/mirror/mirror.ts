/** The entry of the bundle with the broker's part of mirrors and clones. It is loaded on first use. */
import { loadClone } from './clone/load';
import type { MirrorContext } from './live/context';
import { Mirrors } from './live/mirrors';

export const createMirrors = (context: MirrorContext): Mirrors => new Mirrors(context);

export { loadClone };

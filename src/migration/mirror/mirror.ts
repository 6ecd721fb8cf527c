/** The entry of the bundle with the broker's part of mirrors and clones. It is loaded on first use. */

import type { MirrorContext } from '../../broker/mirrors';
import { loadClone } from '../clone/load';
import { readManifest } from '../clone/manifest';
import { Mirrors } from './live/mirrors';

export const createMirrors = (context: MirrorContext): Mirrors => new Mirrors(context);

export { loadClone, readManifest };

/** `npm run sim -- copies`: the simulation of whole brokers, with backups, restores, exports, imports and mirrors in random order. */
import { runPreset } from './brokers/preset';
import { drawCopiesPlan } from './copies/plan';

void runPreset(drawCopiesPlan, { file: __filename, seedsDefault: 20 });

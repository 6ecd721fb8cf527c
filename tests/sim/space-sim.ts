/** `npm run sim -- space`: small disks, half full of compacted topics, during restarts, moves and lasting faults. */
import { runPreset } from './brokers/preset';
import { drawSpacePlan } from './space/preset';

void runPreset(drawSpacePlan, { file: __filename, seedsDefault: 100 });

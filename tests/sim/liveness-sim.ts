/** `npm run sim -- liveness`: the healthy majority of a cluster keeps working while the faults of a minority last. */
import { runPreset } from './brokers/preset';
import { drawLivenessPlan } from './liveness/preset';

void runPreset(drawLivenessPlan, { file: __filename, seedsDefault: 100 });

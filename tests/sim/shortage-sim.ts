/** `npm run sim -- shortage`: brokers are in full service within 10 s after a shortage of descriptors or memory. */
import { runPreset } from './brokers/preset';
import { drawShortagePlan } from './shortage/preset';

void runPreset(drawShortagePlan, { file: __filename, seedsDefault: 100 });

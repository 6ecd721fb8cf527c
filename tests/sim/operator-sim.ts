/** `npm run sim -- operator`: whole clusters whose disks are wiped, rolled back, cloned and recovered. See docs/internals/simulation.md. */
import { runPreset } from './brokers/preset';
import { drawOperatorPlan } from './operator/preset';

void runPreset(drawOperatorPlan, { file: __filename, seedsDefault: 200 });

/** `npm run sim -- shares`: the simulation of whole brokers, with members of share groups. See docs/internals/simulation.md. */
import { runPreset } from './brokers/preset';
import { drawSharePlan } from './brokers/share-plan';

void runPreset(drawSharePlan, { file: __filename, seedsDefault: 200 });

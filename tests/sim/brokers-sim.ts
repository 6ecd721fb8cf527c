/**
 * `npm run sim -- --seeds 2000`: whole brokers on simulated machines, with clients and faults, on every core.
 * `--seed 42 --trace` replays one seed and prints its events. See docs/internals/simulation.md.
 */
import { runPreset } from './brokers/preset';
import { drawBrokersPlan } from './brokers/run';

void runPreset(drawBrokersPlan, { file: __filename, seedsDefault: 500 });

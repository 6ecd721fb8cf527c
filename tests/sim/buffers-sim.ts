/** `npm run sim -- buffers`: three brokers that replicate large batches. See docs/internals/simulation.md. */
import { drawBuffersPlan } from './brokers/buffers-plan';
import { runPreset } from './brokers/preset';

void runPreset(drawBuffersPlan, { file: __filename, seedsDefault: 100 });

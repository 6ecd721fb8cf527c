/** `npm run sim -- stops`: whenever `cluster can-stop` passes, that stop leaves every partition writable. */
import { runPreset } from './brokers/preset';
import { drawStopsPlan } from './stops/preset';

void runPreset(drawStopsPlan, { file: __filename, seedsDefault: 100 });

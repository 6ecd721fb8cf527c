/** The presets that `sim -- presets` plays, by the names of their own programs. */
import { drawCopiesPlan } from '../copies/plan';
import { drawLivenessPlan } from '../liveness/preset';
import { drawOperatorPlan } from '../operator/preset';
import { drawShortagePlan } from '../shortage/preset';
import { drawSpacePlan } from '../space/preset';
import { drawStopsPlan } from '../stops/preset';
import { drawBuffersPlan } from './buffers-plan';
import { CHANGING_SEED_MIN } from './changing-plan';
import { drawFloodPlan } from './flood';
import type { Preset } from './plan';
import { drawBrokersPlan } from './run';
import { drawSharePlan } from './share-plan';

/** The sum of the turns is a prime, because workers and the variants of a preset are also chosen by remainders of the seed. */
const PRESETS: readonly { readonly name: string; readonly turns: number; readonly draw: Preset }[] = [
  { name: 'brokers', turns: 4, draw: drawBrokersPlan },
  { name: 'moves', turns: 1, draw: (seed) => drawBrokersPlan(CHANGING_SEED_MIN + seed) },
  { name: 'shares', turns: 1, draw: drawSharePlan },
  { name: 'buffers', turns: 3, draw: drawBuffersPlan },
  { name: 'flood', turns: 2, draw: drawFloodPlan },
  { name: 'space', turns: 2, draw: drawSpacePlan },
  { name: 'copies', turns: 1, draw: drawCopiesPlan },
  { name: 'operator', turns: 3, draw: drawOperatorPlan },
  { name: 'stops', turns: 2, draw: drawStopsPlan },
  { name: 'shortage', turns: 1, draw: drawShortagePlan },
  { name: 'liveness', turns: 3, draw: drawLivenessPlan },
];

const ROUND = PRESETS.flatMap((preset) => Array.from({ length: preset.turns }, () => preset));

export const presetOf = (seed: number) => ROUND[seed % ROUND.length]!;

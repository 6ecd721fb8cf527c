import { checkEveryCut, WAYS } from './every-cut';

const seeds = Array.from({ length: Number(process.env.SEEDS ?? 1) }, (_, at) => at + 2);

describe.each(Object.entries(WAYS))(
  'at every cut of a longer log, %s gives the state of the leader',
  (_, way) => {
    test.each(seeds)('seed %i', (seed) => checkEveryCut(way, seed, 80));
  },
);

import { checkEveryCut, WAYS } from './every-cut';

test.each(Object.entries(WAYS))('at every cut of a log, %s gives the state of the leader', (_, way) => {
  checkEveryCut(way, 1, 30);
});

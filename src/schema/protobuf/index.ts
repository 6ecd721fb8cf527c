/** The entry point of the Protobuf bundle. Evaluating all of it at once would hold the event loop for over 50 ms. */
import type { SchemaFormat } from '../format';

/** Yields between steps of up to about 15 ms, and always the same number of times. */
export function* loadProtobuf(): Generator<void, SchemaFormat> {
  yield;
  require('./library');
  yield;
  require('./from-descriptor');
  yield;
  const { BUILT_IN_STEPS } = require('./built-in') as typeof import('./built-in');
  for (const step of BUILT_IN_STEPS) {
    yield;
    step();
  }
  yield;
  return (require('./schema') as typeof import('./schema')).protobufFormat;
}

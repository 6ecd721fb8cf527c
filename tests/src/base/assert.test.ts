import { AssertionError } from 'node:assert/strict';
import { assert } from '../../../src/base/assert';

describe('assert', () => {
  test('throws an AssertionError only for a falsy condition', () => {
    expect(() => assert(1)).not.toThrow();
    expect(() => assert(0)).toThrow(AssertionError);
    expect(() => assert(null, 'the log exists')).toThrow('the log exists');
  });
});

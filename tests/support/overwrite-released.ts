// Jest and the simulators load this first.
import { releasedBuffers } from '../../src/base/released';

releasedBuffers.areOverwritten = true;

// `node --require` loads this into a broker's process. See src/base/released.ts.
globalThis[Symbol.for('pyralog.overwritesReleased')] = true;

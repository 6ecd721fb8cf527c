import { resolve } from 'node:path';

/** Variables with which Python runs the kit's source on this checkout's build. */
export const PYTHON_KIT = {
  PYTHONPATH: resolve('src/testkits/python/src'),
  PYTHONDONTWRITEBYTECODE: '1',
  PYRALOG_EXECUTABLE: resolve('dist/pyralog.js'),
};

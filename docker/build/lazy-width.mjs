import { relative } from 'node:path';

/** Loads `string-width` on its first use. yargs needs it only for help, and loading it takes 40 ms of every command. */
export const lazyStringWidth = {
  name: 'lazy-string-width',
  setup({ onLoad, onResolve }) {
    const namespace = 'lazy-string-width';
    onResolve({ filter: /^string-width$/, namespace: 'file' }, ({ resolveDir }) => ({
      // A path with `node_modules` would count as a file of a library.
      path: `${relative('.', resolveDir).replaceAll('node_modules', '')}.js`,
      pluginData: resolveDir,
      namespace,
    }));
    onLoad({ filter: /^/, namespace }, ({ pluginData }) => ({
      contents: "export default (...args) => require('string-width').default(...args);",
      resolveDir: pluginData,
    }));
  },
};

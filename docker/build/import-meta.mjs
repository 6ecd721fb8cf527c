// Stands in for `import.meta.url` where a CommonJS bundle contains an ES module. yargs looks for its translations three
// levels above this address, which must not lead out of the package.
import { pathToFileURL } from 'node:url';

const url = /* @__PURE__ */ (() => pathToFileURL(`${__dirname}/lib/shims/module.js`).href)();

export { url as 'import.meta.url' };

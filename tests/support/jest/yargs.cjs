// yargs is an ES module that Jest cannot load, so tests get the copy that the package has.
module.exports = require('bundle:yargs.js').yargs();

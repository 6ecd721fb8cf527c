// Runs jest with UPDATE=1, which rewrites expected files. Only a POSIX shell can set a variable in front of a command.
process.env.UPDATE = '1';
require('jest').run(process.argv.slice(2));

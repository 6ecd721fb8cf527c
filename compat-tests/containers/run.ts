/** Tests the image of docker/ with a container engine: `npm run compat -- containers [NAME...]`. */
import { runSuites } from '../runner';
import { composeSuite } from './compose';
import { launchersSuite } from './launchers';
import { containersSuite, imageSuite } from './suite';

runSuites([imageSuite, containersSuite, launchersSuite, composeSuite], process.argv.slice(2));

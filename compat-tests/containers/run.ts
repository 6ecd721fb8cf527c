/** Tests the image of docker/ with a container engine: `npm run compat -- containers [NAME...]`. */
import { runSuites } from '../runner';
import { composeSuite } from './compose';
import { containersSuite, imageSuite } from './suite';

runSuites([imageSuite, containersSuite, composeSuite], process.argv.slice(2));

/** Says how to report a bug. */
import { version } from '../../version';

export const bugNotice = (): string =>
  `Pyralog ${version} (Node ${process.version}, ${process.platform} ${process.arch}) has failed unexpectedly. ` +
  "Please report this with the stack in the issues of Pyralog's repository; " +
  'see "Reporting a bug" in docs/operate/troubleshooting.md.';

/** `kafka-server-stop`: signals this user's brokers on this machine to shut down gracefully. */
import { brokersIn, processesHere } from './shell/processes';
import type { Terminal } from './shell/terminal';

export async function stopServers(args: readonly string[], terminal: Terminal): Promise<number> {
  const [option] = args;
  if (option !== undefined) {
    terminal.tell(
      `Option "${option}" is not supported by Pyralog: this tool stops all brokers of this user\n`,
    );
    return 1;
  }
  if (process.platform === 'win32') {
    terminal.tell(
      'Windows has no signal for a graceful shutdown: press Ctrl-C in the window of the broker\n',
    );
    return 1;
  }
  const ids = brokersIn(processesHere(), process.getuid!()).filter((id) => id !== process.pid);
  if (ids.length === 0) {
    await terminal.print('No kafka server to stop\n');
    return 1;
  }
  for (const id of ids) process.kill(id, 'SIGTERM');
  return 0;
}

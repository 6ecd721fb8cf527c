import type { Overview } from '../../server/api';
import { shownCommand, shownProgram } from '../../server/shown-commands';
import { Command } from '../ui/controls';
import { Facts } from '../ui/layout';

export function Addresses({ connect: { listeners, registry, rest } }: { connect: Overview['connect'] }) {
  const port = (number: number | null) => number !== null && `port ${number}`;
  const addresses = listeners.map(({ name, address, protocol }) => [
    name,
    <>
      <code>{address}</code> {protocol !== name && <span class="muted">{protocol}</span>}
    </>,
  ]);
  return (
    <Facts
      of={{ ...Object.fromEntries(addresses), 'Schema registry': port(registry), 'HTTP API': port(rest) }}
    />
  );
}

/** The first steps with an empty broker. */
export function Connect({ connect }: { connect: Overview['connect'] }) {
  const listener = connect.listeners.find(({ protocol }) => protocol === 'PLAINTEXT') ?? connect.listeners[0];
  if (listener === undefined) return null;
  const { address, protocol } = listener;
  const security = [
    protocol.endsWith('SSL') ? '--tls' : [],
    protocol.startsWith('SASL') ? ['--sasl', 'USER'] : [],
  ].flat();
  const hello = shownProgram('echo', 'hello');
  return (
    <div class="connect">
      <h3>Point any Kafka client at it</h3>
      <Command
        text={`bootstrap.servers=${address}${protocol === 'PLAINTEXT' ? '' : `\nsecurity.protocol=${protocol}`}`}
      />
      <h3>Or send a first record</h3>
      <Command text={`${hello} | ${shownCommand('produce', ['greetings'], ['-b', address, ...security])}`} />
      {protocol === 'PLAINTEXT' && (
        <Command text={`${hello} | ${shownProgram('kcat', '-P', '-t', 'greetings', '-b', address)}`} />
      )}
    </div>
  );
}

/** `cub`, which scripts in Confluent's images use to wait for brokers, a registry or a REST proxy. */

import { Cluster, type ClusterOptions, pause } from '../../client/cluster';
import { unappliedSettings, unappliedWarning } from '../../client/unapplied-settings';
import { listenersBehind } from '../../config/environment/variables';
import { illegal, sentenceOf } from './java/errors';
import { bootstrapWithoutZookeeper, parseServers, readSettings, securityOf } from './shell/connect';
import { flag, OptionError, type ParsedOptions, text, whole } from './shell/options';
import type { ToolOfParts } from './shell/subcommands';
import type { Terminal } from './shell/terminal';

const ready = {
  'bootstrap-server': text('host:port,...', 'The brokers to connect to'),
  b: text('host:port,...', '', { means: 'bootstrap-server' }),
  bootstrap_broker_list: text('host:port,...', '', { means: 'bootstrap-server' }),
  'bootstrap-servers': text('host:port,...', '', { means: 'bootstrap-server' }),
  zookeeper: text('host:port', 'For older scripts: connects to $PYRALOG_BOOTSTRAP or localhost:9092'),
  z: text('host:port', '', { means: 'zookeeper' }),
  zookeeper_connect: text('host:port', '', { means: 'zookeeper' }),
  'zookeeper-connect': text('host:port', '', { means: 'zookeeper' }),
  config: text('file', 'A properties file with client settings'),
  c: text('file', '', { means: 'config' }),
  security: text('protocol', 'PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL'),
  s: text('protocol', '', { means: 'security' }),
} as const;

const httpReady = {
  secure: flag('Use HTTPS'),
  'ignore-cert': flag("Do not verify the server's certificate"),
  username: text('name', 'The user for Basic authentication'),
  password: text('password', 'Its password'),
} as const;

export const cubTool: ToolOfParts = {
  about: 'Confluent Platform Utility Belt: waits until the brokers are up.',
  parts: {
    'kafka-ready': {
      about: 'kafka-ready -b HOST:PORT BROKERS SECONDS: wait for this many brokers',
      options: ready,
      required: [],
      run: kafkaReady,
    },
    'sr-ready': {
      about: 'sr-ready HOST PORT SECONDS: wait for a schema registry',
      options: httpReady,
      required: [],
      run: (options, terminal) => awaitHttp('/config', options, terminal),
    },
    'kr-ready': {
      about: 'kr-ready HOST PORT SECONDS: wait for a REST proxy',
      options: httpReady,
      required: [],
      run: (options, terminal) => awaitHttp('/topics', options, terminal),
    },
    listeners: {
      about: 'listeners ADVERTISED: print the listeners that bind these ports on all interfaces',
      options: {},
      required: [],
      run: async ({ others }, terminal) => {
        if (others.length !== 1) throw new OptionError('expected the advertised listeners as one argument');
        await terminal.print(`${listenersBehind(others[0]!)}\n`);
        return 0;
      },
    },
    'zk-ready': {
      about: 'zk-ready HOST:PORT SECONDS: succeeds immediately, because Kafka no longer uses ZooKeeper',
      options: { retries: whole('number', 'Has no effect'), wait: whole('seconds', 'Has no effect') },
      required: [],
      run: async (_, terminal) => {
        await terminal.print('Kafka no longer uses ZooKeeper: there is nothing to wait for\n');
        return 0;
      },
    },
  },
};

const RETRY_PAUSE_MS = 200;

async function kafkaReady(options: ParsedOptions, terminal: Terminal): Promise<number> {
  try {
    const [expected, seconds] = options.others.map(Number);
    if (!(expected! >= 0 && seconds! > 0 && options.others.length === 2))
      throw illegal(
        'Expected the number of brokers and the seconds to wait, as in: cub kafka-ready -b HOST:PORT 1 40',
      );
    const settings = new Map(await readSettings(options.text('config')));
    const protocol = options.text('security');
    if (protocol !== null) settings.set('security.protocol', protocol);
    const unapplied = unappliedSettings(settings, ['bootstrap.servers']);
    if (unapplied.length > 0) terminal.tell(`${unappliedWarning(unapplied)}\n`);
    const security = await securityOf(settings);
    const servers =
      options.text('bootstrap-server') ??
      settings.get('bootstrap.servers') ??
      bootstrapWithoutZookeeper(terminal);
    const bootstrap = parseServers(servers);
    const found = await awaitBrokers({ ...security, bootstrap }, expected!, seconds! * 1_000);
    if (found.length >= expected!) return 0;
    terminal.tell(
      `Expected ${expected} brokers but found only ${found.length}. Brokers found [${found.join(', ')}].\n`,
    );
  } catch (error) {
    terminal.tell(`${sentenceOf(error)}\n`);
  }
  return 1;
}

async function awaitHttp(path: string, options: ParsedOptions, terminal: Terminal): Promise<number> {
  const [host, port, seconds] = options.others;
  const url = `${options.has('secure') ? 'https' : 'http'}://${host}:${port}`;
  if (options.others.length !== 3 || !URL.canParse(url) || !(Number(seconds) > 0)) {
    terminal.tell('Expected a host, a port and the seconds to wait, as in: cub sr-ready localhost 8081 40\n');
    return 1;
  }
  const { get } = options.has('secure') ? await import('node:https') : await import('node:http');
  const user = options.text('username');
  const signal = AbortSignal.timeout(Math.min(Math.ceil(Number(seconds) * 1_000), 2 ** 31 - 1));
  const settings = {
    auth: user === null ? null : `${user}:${options.text('password') ?? ''}`,
    rejectUnauthorized: !options.has('ignore-cert'),
    agent: false,
    signal,
  };
  let problem = 'no response';
  while (!signal.aborted) {
    const outcome = await new Promise<number | Error>((resolve) => {
      get(url + path, settings, (response) => resolve(response.destroy().statusCode!)).on('error', resolve);
    });
    if (outcome === 200) return 0;
    if (typeof outcome === 'number') problem = `status ${outcome}`;
    else if (!signal.aborted) problem = outcome.message || String((outcome as NodeJS.ErrnoException).code);
    await pause(RETRY_PAUSE_MS);
  }
  terminal.tell(`${url}${path} is not ready: ${problem}\n`);
  return 1;
}

/** Returns the brokers that are up when the wait ends. */
async function awaitBrokers(
  options: Pick<ClusterOptions, 'bootstrap' | 'dial' | 'login'>,
  expected: number,
  maxWaitMs: number,
): Promise<readonly string[]> {
  const deadlineMs = performance.now() + maxWaitMs;
  const cluster = new Cluster({ ...options, clientId: 'cub', timeoutMs: Math.min(maxWaitMs, 30_000) });
  let found: readonly string[] = [];
  try {
    for (;;) {
      const view = await cluster.describe([]).catch(() => null);
      found = view?.brokers.map(({ host, id, port }) => `${host}:${port} (id: ${id})`) ?? found;
      if (found.length >= expected || performance.now() + RETRY_PAUSE_MS > deadlineMs) return found;
      await pause(RETRY_PAUSE_MS);
    }
  } finally {
    await cluster.close();
  }
}

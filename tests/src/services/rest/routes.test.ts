// The conditions and boundaries of the HTTP API's routes. In the transcripts, `[format: json]` stands for that
// format's media type as `Content-Type`, `[user: NAME]` names the caller, and `[show: FIELDS]` limits the fields that
// are printed. Of an event stream, only the first events are read.
import { once } from 'node:events';
import { join } from 'node:path';
import { type RunningBroker, startBroker } from '../../../../src/broker/broker';
import { defaultBrokerConfig } from '../../../../src/config/broker-config';
import { nodeHost } from '../../../../src/host/node/host';
import { type Format, mediaTypeFor } from '../../../../src/services/rest/formats';
import { MemoryDisk } from '../../../../storage';
import { lineLogger } from '../../../support/fixtures';
import { TestRegistry } from '../registry/support/memory-store';
import { type Request, testRequests } from '../support/transcripts';
import { type RestServer, startRestServer } from './rest-server';

let broker: RunningBroker;
let rest: RestServer;
/** The last member id that a response had, which requests name as MEMBER. */
let memberId = '';

afterEach(async () => {
  await rest.close();
  await broker.stop();
  expect(rest.errors).toEqual([]);
});

async function send({
  body,
  headers: { format, show, ...headers },
  method,
  target,
}: Request): Promise<string> {
  const line = `${method} ${target.replace('MEMBER', memberId)}`;
  if (format !== undefined) headers['content-type'] = mediaTypeFor(format as Format);
  if (headers.accept === 'text/event-stream') {
    const [response] = await once(rest.open(line, headers).end(), 'response');
    let events = '';
    for await (const chunk of response) {
      events += chunk;
      if (events.endsWith('\n\n')) break;
    }
    return `${response.statusCode} ${events}`;
  }
  const { headers: received, status, text } = await rest.send(line, body, headers);
  memberId = /"consumer_id":"([^"]+)"/.exec(text)?.[1] ?? memberId;
  const printed =
    show === undefined || text === '' ? text : JSON.stringify(JSON.parse(text), show.split(' '));
  const type = received['content-type']?.replace(/^application\/(vnd\.kafka\.)?/, '');
  return [status, type, received.allow, received.location, printed].filter(Boolean).join(' ');
}

testRequests(join(__dirname, 'transcripts'), async () => {
  const config = defaultBrokerConfig({
    'cluster.id': 'c',
    listeners: 'PLAINTEXT://127.0.0.1:0',
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:admin',
    'auto.create.topics.enable': 'false',
    'offsets.topic.num.partitions': '1',
    'group.initial.rebalance.delay.ms': '0',
    'log.retention.ms': '-1',
    'journal.file.bytes': '1048576',
  });
  broker = await startBroker({
    host: nodeHost(new MemoryDisk((run) => void setImmediate(run))),
    logger: lineLogger(),
    config,
  });
  const { registry } = new TestRegistry();
  const start = (settings: object) =>
    startRestServer(broker, registry, { advertisedUrl: 'http://h/', readTimeoutMs: 0, ...settings });
  rest = await start({});
  return async (request) => {
    if (request.method === 'settings') {
      await rest.close();
      rest = await start(JSON.parse(request.target));
      return '';
    }
    return (await send(request))
      .replace(/[\r\n]+/g, '\n')
      .replaceAll(memberId || 'MEMBER', 'MEMBER')
      .replace(/"timestamp":(\d{13}|"2.*?")/g, '"timestamp":NOW')
      .replace(/rest-consumer-\w{32}/g, 'RANDOM');
  };
});

import { Broker } from '../../../../src/embedded';
import { logRejections } from '../../../../src/services/in-broker/rejected-schemas';
import { LogLevels } from '../../../../src/telemetry/levels';
import { LineLimit } from '../../../../src/telemetry/line-limit';
import { lineLogger } from '../../../support/fixtures';
import { portsOf, RouteClient } from '../support/route-client';
import { CONSOLE } from '../support/route-samples';

test("a rejected schema is an event with its subject, client and rule, in Confluent's and Apicurio's API", async () => {
  const broker = await Broker.start({ adminPort: 0, registry: true });
  const client = new RouteClient(portsOf(broker));
  const send = (route: string, body: unknown, more = {}) =>
    client.send(null, { route: `registry POST ${route}`, body, headers: { 'user-agent': 'app/1', ...more } });
  const versions = '/subjects/:subject/versions';
  await send(versions, { schema: '"int"' });
  await send(`/compatibility${versions}`, { schema: '"boolean"' });
  await send(versions, { schema: '"string"' });
  await send(versions, { schema: '{' });
  await send(
    '/apis/registry/v2/groups/default/artifacts?ifExists=RETURN_OR_UPDATE',
    { type: 'array', items: 'int' },
    { 'x-registry-artifactid': 'orders-value', 'x-registry-artifacttype': 'AVRO' },
  );
  const { text } = await client.send(null, { route: `${CONSOLE}events`, body: { topic: 'orders' } });
  const overview = await client.send(null, { route: `${CONSOLE}overview`, body: {} });
  await client.send(null, { route: 'registry PUT /config', body: { compatibility: 'NONE' } });
  await send(versions, { schema: '"string"' });
  const repaired = await client.send(null, { route: `${CONSOLE}overview`, body: {} });
  client.close();
  await broker.stop();
  expect(JSON.parse(overview.text).problems).toContainEqual(
    expect.objectContaining({
      message: expect.stringContaining('Rejected a schema for subject orders-value'),
    }),
  );
  expect(repaired.text).not.toContain('Rejected a schema');
  const start = 'Rejected a schema for subject orders-value from User:ANONYMOUS at 127.0.0.1 (app/1): ';
  const messages: string[] = JSON.parse(text).events.map(({ message }: { message: string }) => message);
  expect(messages.map((message) => message.replace(start, '').split(':')[0]).sort()).toEqual([
    expect.stringMatching(/^Invalid schema/),
    'it breaks TYPE_MISMATCH',
    'it breaks TYPE_MISMATCH',
  ]);
});

test('the log lines for the rejected schemas of one address are limited', () => {
  const lines: string[] = [];
  const sink = lineLogger(lines);
  const logger = new LogLevels(sink, 'INFO', undefined, new LineLimit(3, () => 0)).named('broker');
  const reject = logRejections(logger, { principal: 'User:a', address: '192.0.2.1' });
  for (let index = 0; index < 300; index++) reject(`s${index}`, new Error('Invalid schema') as never);
  expect(lines.map((line) => line.split(' ')[1])).toEqual(['Rejected', 'Rejected', 'Rejected', 'Further']);
});

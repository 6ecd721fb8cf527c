import { killBrokers, startBrokerProcess } from './broker-process';

const start = (script: string, timeoutMs = 60_000) =>
  startBrokerProcess({ command: [process.execPath, '-e', script], args: [], timeoutMs });

const SERVE = 'console.log("serves Kafka on [::1]:1234, localhost:5678"); setInterval(() => {}, 1000);';

afterEach(killBrokers);

test('the port is that of the first listener in the log', async () => {
  expect((await start(SERVE)).port).toBe(1234);
});

test('an exit during the start is reported with its status and the log', async () => {
  await expect(start('console.error("bad setting"); process.exit(3)')).rejects.toThrow(
    /exited while waiting for .*\n.*exit code 3.*\nbad setting/,
  );
});

test('a start that hangs is reported', async () => {
  await expect(start('setInterval(() => {}, 1000)', 50)).rejects.toThrow(
    /timed out after 50 ms.*\n.*running/,
  );
});

test('a program that does not exist is reported', async () => {
  await expect(startBrokerProcess({ command: ['./no-such-program'], args: [] })).rejects.toThrow('ENOENT');
});

test('a stop that is not clean is reported with its status and the log', async () => {
  const broker = await start(SERVE);
  await expect(broker.stop()).rejects.toThrow(/did not stop cleanly.*\n.*signal SIGTERM.*\nserves Kafka/);
});

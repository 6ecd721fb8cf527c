import { createLogger, type Logger } from '../../../src/telemetry/logger';

/** Returns what the logger writes during `body`; `isTaken` is asked for each line. */
function written(readable: boolean, body: (logger: Logger) => void, isTaken = () => true): string[] {
  const lines: string[] = [];
  const take = (line: string): boolean => {
    const taken = isTaken();
    if (taken) lines.push(line);
    return taken;
  };
  const target = { take, whenWritten: () => {}, onRoom: () => {} };
  body(createLogger({ level: 'info', readable, target }));
  return lines;
}

test('writes one JSON object with its fields per line, and nothing below the level', () => {
  const [line, ...rest] = written(false, (logger) => {
    logger.debug('unseen');
    logger.child({ nodeId: 1 }).warn({ partition: 'a-0' }, 'Behind');
  });
  expect(rest).toEqual([]);
  expect(line).toMatch(/^\{.*\}\n$/);
  expect(JSON.parse(line!)).toMatchObject({ level: 40, nodeId: 1, partition: 'a-0', msg: 'Behind' });
});

test('on a terminal text of clients cannot act as a command', () => {
  const [line] = written(true, (logger) => logger.info({ from: '\u001b[2J' }, 'Client \u001b[2J\u0007 left'));
  expect(line).toContain('Client \\x1b[2J\\x07 left');
  expect(line).not.toContain('\u001b[2J');
});

test.each([false, true])('a loss is reported in the form of the other lines; readable: %p', (readable) => {
  let room = 0;
  const lines = written(
    readable,
    (logger) => {
      logger.info('lost');
      logger.info('lost');
      room = 2;
      logger.info('written');
    },
    () => room-- > 0,
  );
  expect(lines).toHaveLength(2);
  expect(lines[0]).toContain('2 log lines were dropped here');
  expect(lines[1]).toContain('written');
  if (!readable) expect(JSON.parse(lines[0]!)).toMatchObject({ level: 40, lostLines: 2 });
});

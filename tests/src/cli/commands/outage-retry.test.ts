import { ErrorCode } from '../../../../protocol';
import { OutageRetry } from '../../../../src/cli/commands/outage-retry';
import { BrokerConnectionError, ResponseError } from '../../../../src/client/errors';

const LOST = new BrokerConnectionError('CLOSED', 'closed');
const RETRIABLE = new ResponseError(ErrorCode.KAFKA_STORAGE_ERROR, 'Topic t');
const PERMANENT = new ResponseError(ErrorCode.TOPIC_AUTHORIZATION_FAILED, 'Topic t');

afterEach(() => jest.restoreAllMocks());

test.each([
  [undefined, [null, null, PERMANENT]],
  [{ waitsForBrokers: false }, [LOST, null, PERMANENT]],
])('with the options %j, only some failures are retried', async (options, expected) => {
  jest.spyOn(process.stderr, 'write').mockImplementation(() => true);
  const attempt = (failure: Error) =>
    new OutageRetry(60_000, options).attempt(() => Promise.reject(failure)).catch((error) => error);
  expect(await Promise.all([LOST, RETRIABLE, PERMANENT].map(attempt))).toEqual(expected);
});

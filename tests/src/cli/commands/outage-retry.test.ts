import { ErrorCode } from '../../../../protocol';
import { OutageRetry } from '../../../../src/cli/commands/outage-retry';
import { BrokerConnectionError, ResponseError } from '../../../../src/client/errors';

const LOST = new BrokerConnectionError('CLOSED', 'closed');
const RETRIABLE = new ResponseError(ErrorCode.KAFKA_STORAGE_ERROR, 'Topic t');
const PERMANENT = new ResponseError(ErrorCode.TOPIC_AUTHORIZATION_FAILED, 'Topic t');

afterEach(() => jest.restoreAllMocks());

test('only the loss of a broker and retriable errors are retried', async () => {
  jest.spyOn(process.stderr, 'write').mockImplementation(() => true);
  const attempt = (failure: Error) =>
    new OutageRetry(60_000).attempt(() => Promise.reject(failure)).catch((error) => error);
  expect(await Promise.all([LOST, RETRIABLE, PERMANENT].map(attempt))).toEqual([null, null, PERMANENT]);
});

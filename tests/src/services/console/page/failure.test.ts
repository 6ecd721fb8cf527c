import { ApiError, asChangeError, failureText } from '../../../../../src/services/console/page/core/failure';

const DOUBT = 'The change may have been made. Check before you try again.';

test.each([
  [new TypeError('Failed to fetch'), `The broker does not respond. ${DOUBT}`],
  [new ApiError('unavailable', 'Timed out'), `Timed out. ${DOUBT}`],
  [new ApiError('internal', 'See the log'), `See the log. ${DOUBT}`],
  [new ApiError('invalid', 'No name'), 'No name'],
  [new ApiError('forbidden', 'Denied'), 'Denied'],
  [new ApiError('busy', 'Later'), 'Later'],
])('a change that fails with %s is reported as: %s', (error, expected) => {
  expect(failureText(asChangeError(error))).toBe(expected);
});

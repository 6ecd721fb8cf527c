import { hostProblem } from '../../../../../src/services/console/server/access';

const policy = { names: ['kafka.example', '*.corp.example'], isStrict: false };

test.each([
  ['KAFKA.example.:9644', undefined, null],
  ['a.corp.example', undefined, null],
  ['acorp.example', undefined, 'Host'],
  ['localhost.other.example', undefined, 'Host'],
  ['other.example', 'kafka.example', 'Host'],
  ['localhost', 'kafka.example:443, inner.example', null],
  ['localhost', 'other.example, kafka.example', 'X-Forwarded-Host'],
  ['localhost', '', 'X-Forwarded-Host'],
])('with Host %s and X-Forwarded-Host %s, the rejected header is %s', (host, forwarded, header) => {
  const problem = hostProblem({ host, 'x-forwarded-host': forwarded }, policy);
  expect(problem && /in the (\S+) header/.exec(problem)![1]).toBe(header);
});

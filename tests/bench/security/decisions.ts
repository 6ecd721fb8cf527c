/** What an authorizer adds to a Produce request. Between two brokers it would be lost in the spread of the rounds. */
import assert from 'node:assert/strict';
import { defaultBrokerConfig } from '../../../src/config/broker-config';
import { produceGuard } from '../../../src/handlers/access/produce';
import type { ConnectionInfo, Handler, RequestContext } from '../../../src/handlers/handler';
import { authorizerOf } from '../../../src/security/authorizer/authorizer';
import { permissionsAt } from '../../../src/server/permissions';
import { authorizerSettings, ruleOf } from '../../support/acls';
import { lineLogger } from '../../support/fixtures';
import { median } from '../../support/statistics';

export const RULE_COUNT = 10_000;
const REQUESTS = 100_000;

/** Rules for names, for prefixes of four lengths, and one in a thousand for all topics. The first lets alice write. */
function ruleNumber(at: number): string {
  if (at === 0) return 'allow alice write topic alice-*';
  if (at % 1_000 === 1) return `allow user-${at} read topic *`;
  return `allow user-${at} write topic team-${at}${at % 2 === 0 ? '*' : ''}`;
}

/** The guard of Produce around a handler that does nothing. */
export function decisionCostNs(): number {
  const all = Array.from({ length: RULE_COUNT }, (_, at) => ruleOf(ruleNumber(at)));
  const rules = new Map(
    all.map((rule, at) => [String(at), { ...rule, patternType: rule.resourcePatternType }]),
  );
  const config = defaultBrokerConfig(authorizerSettings);
  const broker = { authorizer: authorizerOf({ config, logger: lineLogger([]), rules: () => rules }) };
  const connection = {
    remoteAddress: '127.0.0.1',
    session: { principal: { type: 'User', name: 'alice' } },
  } as ConnectionInfo;
  const permissionsOf = permissionsAt(broker);
  const handled = { response: null };
  const idle: Handler = {
    apiKey: 0,
    handle: () => handled,
    errorResponse: () => assert.fail('alice was refused'),
  };
  const handler = produceGuard(idle);
  const name = Buffer.from('alice-orders');
  const header = { apiVersion: 9 };
  const round = (): number => {
    // Each has a string of its own, as after decoding.
    const requests = Array.from({ length: REQUESTS }, () => ({
      acks: -1,
      transactionalId: null,
      topicData: [{ name: name.toString() }],
    }));
    const startMs = performance.now();
    for (const request of requests)
      handler.handle(request, {
        header,
        permissions: permissionsOf(connection, 'Produce'),
      } as RequestContext);
    return ((performance.now() - startMs) * 1e6) / REQUESTS;
  };
  return median(Array.from({ length: 15 }, round));
}

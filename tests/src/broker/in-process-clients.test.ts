import { decodeCaller, encodeCaller } from '../../../src/broker/in-process-clients';

const callerAt = (clientAddress: string) => ({ principal: { type: 'User', name: 'alice' }, clientAddress });

test.each(['192.0.2.1', '::1', '::ffff:192.0.2.1', '2001:DB8:0:0:0:0:0:1', '2001:db8::', 'fe80::1%eth0'])(
  'a forwarded caller keeps its address %s',
  (address) => {
    expect(decodeCaller(encodeCaller(callerAt(address)))).toEqual(callerAt(address));
  },
);

test.each(['', 'localhost', '192.0.2.1:80', '192.0.2.1\n', '[::1]', ':'.repeat(20)])(
  'a forwarded caller with the address %j is rejected',
  (address) => {
    expect(decodeCaller(encodeCaller(callerAt(address)))).toBeNull();
  },
);

test.each(['', 'null', '[]', '{"isBroker":true}', '{"type":"User","name":1,"clientAddress":"::1"}'])(
  'the malformed identity %j is rejected',
  (header) => {
    expect(decodeCaller(Buffer.from(header))).toBeNull();
  },
);

import { parseRange } from '../../../../src/security/authorizer/hosts';

// tests/differential/scenarios/acl-hosts.txt sends the same hosts to Kafka.
const valid =
  `127.0.0.9/8 0.0.0.0/0 127.0.0.1/32 127.0.0.1/08 010.0.0.0/8 ::/0 ::1/128 ::1/+128 ::1/0128 [::1]/128
  2001:DB8::/32 02001:db8::/32 fe80::1%1/64 ::127.0.0.0/104 ::fffe:0:0/95 1:2:3:4:5:6:7::/64`.split(/\s+/);
const invalid =
  `127.0.0.1/33 127.0.0.1/008 0010.0.0.0/8 256.0.0.0/8 127.0.0/8 127.0.0.1/ /8 127.0.0.0/+8 127.0.0.0/8/8
  a/99 ::1/129 ::1/-1 ::1/ fe80::1%/64 ::ffff:127.0.0.0/104 ::ffff:0:0/96 1:2:3:4:5:6:7/64 1:2:3:4:5:6:7:8::/64
  1::2::3/64 g::/8 ::1/64/64 127.0.0.1:80/8`.split(/\s+/);

test('parseRange accepts and rejects the ranges that Kafka does', () => {
  expect([...valid, ...invalid].filter((host) => typeof parseRange(host) !== 'string')).toEqual(valid);
});

test('an invalid range is explained', () => {
  expect(['10.0.0/8', '10.0.0.0/33', '::ffff:10.0.0.0/104'].map(parseRange)).toEqual([
    '10.0.0 is not an IPv4 address',
    'the prefix length must be between 0 and 32',
    '::ffff:10.0.0.0 is an IPv4-mapped address; write the range in IPv4 notation',
  ]);
});

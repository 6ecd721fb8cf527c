import {
  clientProof,
  credentialOf,
  isProven,
  saltedPassword,
  serverSignature,
} from '../../../../src/security/sasl/scram';

// The example of RFC 7677.
test.each([
  [
    'SCRAM-SHA-256',
    'dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=',
    '6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=',
  ],
] as const)('%s has the keys of its standard', (mechanism, proof, signature) => {
  const salt = Buffer.from('W22ZaJ0SNY7soEsUEjb6gQ==', 'base64');
  const nonce = 'rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0';
  const exchange = [
    'n=user,r=rOprNGfwEbeRWgbNEkqO',
    `r=${nonce},s=${salt.toString('base64')},i=4096`,
    `c=biws,r=${nonce}`,
  ].join();
  const salted = saltedPassword(mechanism, 'pencil', salt, 4096);
  const credential = credentialOf(mechanism, salted, salt, 4096);
  expect(clientProof(mechanism, salted, exchange).toString('base64')).toBe(proof);
  expect(serverSignature(mechanism, credential, exchange).toString('base64')).toBe(signature);
  expect(isProven(mechanism, credential, exchange, Buffer.from(proof, 'base64'))).toBe(true);
  expect(isProven(mechanism, credential, `${exchange}x`, Buffer.from(proof, 'base64'))).toBe(false);
  expect(isProven(mechanism, credential, exchange, Buffer.alloc(32))).toBe(false);
  expect(isProven(mechanism, credential, exchange, Buffer.alloc(0))).toBe(false);
});

import { brokerKeys } from '../../../src/config/broker-config';
import { ResourceType } from '../../../src/config/config-entry';
import { publicValueOf } from '../../../src/config/secret-configs';

test("every password of a broker is a secret, also a listener's, and so are the settings of plug-ins", () => {
  const passwords = [...brokerKeys.values()]
    .filter(({ type }) => type === 'PASSWORD')
    .map(({ name }) => name);
  expect(passwords).toEqual(expect.arrayContaining(['ssl.keystore.password', 'ssl.keystore.key']));
  const names = [
    ...passwords.flatMap((name) => [name, `listener.name.outside.${name}`]),
    'listener.name.outside.plain.sasl.jaas.config',
    'vault.token',
  ];
  expect(names.filter((name) => publicValueOf(ResourceType.broker, name, 'secret') !== null)).toEqual([]);
});

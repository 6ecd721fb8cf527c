import { serviceVariables } from '../../../../../src/config/environment/services';
import { variableFor } from '../../../../../src/config/environment/variables';
import { Listeners } from '../../../../../src/services/standalone/common/listeners';
import { Settings } from '../../../../../src/services/standalone/common/settings';
import { certificatePath } from '../../../../support/certificates';
import { lineLogger } from '../../../../support/fixtures';

type Values = Readonly<Record<string, string>>;
const PREFIX = 'SCHEMA_REGISTRY_';

function fromFile(values: Values): Settings {
  const input = { values: new Map(Object.entries(values)), variableOf: new Map() };
  return new Settings({ ...input, variablePrefix: null, jaasFile: null });
}

function fromVariables(all: Values): Settings {
  const variables = new Map(Object.entries(all).map(([key, value]) => [variableFor(PREFIX, key), value]));
  const { empty: emptyVariables, settings: values, variableOf } = serviceVariables('registry', variables);
  return new Settings({ values, variableOf, emptyVariables, variablePrefix: PREFIX, jaasFile: null });
}

const TRUSTING = {
  listeners: 'https://127.0.0.1:0',
  'ssl.keystore.type': 'PEM',
  'ssl.keystore.location': certificatePath('broker'),
  'ssl.truststore.type': 'PEM',
  'ssl.truststore.location': certificatePath('ca'),
};

describe.each([fromFile, fromVariables])('%p', (settingsOf) => {
  const open = (values: Values) => new Listeners('registry', 0, settingsOf(values), lineLogger());

  test.each<[string, Values]>([
    ['authentication.method', {}],
    ['authentication.method', { 'authentication.realm': 'R' }],
    ['authentication.roles', { 'authentication.method': 'BASIC' }],
    ['ssl.client.authentication', TRUSTING],
    ['ssl.client.auth', TRUSTING],
    ['listeners', { 'ssl.keystore.location': '/own.pem' }],
  ])('an empty %s fails the start (%#)', (key, others) => {
    const name = settingsOf({ [key]: '' }).nameOf(key);
    expect(() => open({ ...others, [key]: ' ' })).toThrow(`${name} is empty. `);
  });

  test('a realm without a method fails the start', () => {
    expect(() => open({ 'authentication.realm': 'R' })).toThrow('or to NONE if that is intended');
  });

  test.each<Values>([
    { 'authentication.method': 'NONE', 'authentication.realm': 'R' },
    { listeners: '', 'ssl.client.authentication': '' },
  ])('%j starts', (values) => {
    expect(open(values).endpoints).toHaveLength(1);
  });
});

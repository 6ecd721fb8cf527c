import assert from 'node:assert/strict';
import { join } from 'node:path';
import { buildBroker, withRegistry } from '../apicurio-v2/registry';
import { fetchJars, virtualMachine } from '../jvm';
import { runOk } from '../process';
import { type Suite, sourceFolder } from '../suite';

const PERSON = '{"home": {"city": "London"}}';

const EXPECTED: Readonly<Record<string, string>> = {
  'avro registered': PERSON,
  'avro found by content': PERSON,
  'avro latest by global id': PERSON,
  'avro dereferenced': PERSON,
  'avro in a group': '{"home": {"city": "London"}, "age": 36}',
  'avro incompatible': 'RuleViolationException',
  'protobuf registered': 'file',
  'protobuf found by content': 'file',
};

/** Version 3 of Apicurio's serializers, which its converters wrap, against `/apis/registry/v3`. */
export const apicurioSuite: Suite = {
  name: 'apicurio',
  programs: ['java', 'mvn'],
  timeoutMs: 300_000,
  broker: null,
  async prepare() {
    await buildBroker();
    await fetchJars('apicurio-v3');
  },
  run: ({ report }) =>
    withRegistry(async ({ url }) => {
      const program = [join(sourceFolder('apicurio-v3'), 'Serdes.java'), `${url}/apis/registry/v3`];
      const output = await runOk('java', [...virtualMachine('apicurio-v3'), ...program], {
        timeoutMs: 240_000,
      });
      const lines = output.split('\n');
      for (const [name, result] of Object.entries(EXPECTED)) {
        const line = lines.find((each) => each.startsWith(`${name}: `));
        await report.case(name, async () => assert.equal(line, `${name}: ${result}`));
      }
    }),
};

import { ResourceType } from '../../../../src/config/config-entry';
import { mirrorTopicKeys } from '../../../../src/config/mirror-config';
import { schemaValidationKeys } from '../../../../src/config/schema-validation';
import { ownTopicKeys } from '../../../../src/config/topic-keys';
import { emptyImage } from '../../../../src/metadata/image';
import { kraftRecords } from '../../../../src/migration/kafka-dir/export/kraft-records';

test.each([
  ['log.retention.ms', '', true],
  ['log.retention.ms', '1', false],
  ['registry.port', '', false],
  [[...ownTopicKeys][0]!, '', false],
  [schemaValidationKeys[0]!.name, '', false],
  [mirrorTopicKeys[0]!.name, '', false],
])('%s of broker "%s" is either exported (%s) or named in a warning', (key, name, isExported) => {
  const empty = emptyImage('c');
  const resource = { type: ResourceType.broker, name, configs: new Map([[key, '1']]) };
  const resources = empty.resources.edit();
  resources.set('broker', resource);
  const image = { ...empty, resources: resources.done() };
  const warnings: string[] = [];
  const records = kraftRecords({ image, nextProducerId: 0, nodeId: 1, topics: [] }, (text) =>
    warnings.push(text),
  );
  expect(Buffer.concat(records.flat()).includes(key)).toBe(isExported);
  expect(warnings.join().includes(key)).toBe(!isExported);
});

/** Decides whether the registry skips ids after an import. */
import { join } from 'node:path';
import { schemaIdMaxOf } from '../../../data-dir/stored-ids';
import { SCHEMAS_TOPIC_NAME } from '../../../metadata/schemas-topic';
import { textIfThere } from '../files';
import { EXPORT_COMMENT, META_PROPERTIES } from '../log-directory';
import { readBatches } from '../segments';
import type { ImportPlan } from './plan';
import { liveSegments } from './source-log';

/** False if the files are Kafka's own, and show that no schema was registered. */
export async function mayHaveIssuedSchemaIds({ absentIds, sources, topics }: ImportPlan): Promise<boolean> {
  // The exported cluster may have registered its first schema since.
  for (const { path } of sources)
    if ((await textIfThere(join(path, META_PROPERTIES)))?.startsWith(EXPORT_COMMENT)) return true;
  const topic = topics.find(({ name }) => name === SCHEMAS_TOPIC_NAME);
  if (topic === undefined) return false;
  try {
    for (const { source } of topic.partitions)
      for await (const { batches } of readBatches(liveSegments(source)))
        if (schemaIdMaxOf(batches) > 0) return true;
  } catch {
    // The copy has dealt with the damage, which may hide a schema.
    return true;
  }
  return absentIds.length > 0;
}

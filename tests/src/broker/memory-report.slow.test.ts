import { Kafka, logLevel } from 'kafkajs';
import { healthCommand, runHealth } from '../../../src/cli/commands/health';
import { Broker } from '../../../src/embedded';
import { runCommand } from '../../support/admin-broker';
import { ConsoleClient } from '../../support/console-client';

test('health, the console and the metrics show a table that is nearly full', async () => {
  const broker = await Broker.start({ adminPort: 0, config: { 'max.topic.memory.bytes': 8_000 } });
  const admin = new Kafka({ brokers: [broker.bootstrapServers], logLevel: logLevel.NOTHING }).admin();
  const health = (option: string) =>
    runCommand(
      (command) => command.command('health', '', healthCommand, (argv) => runHealth(argv as never)),
      ['health', option, '--timeout', '30000', '-b', broker.bootstrapServers],
    );
  try {
    expect(await health('--memory')).not.toContain('warning');
    await admin.createTopics({ topics: [{ topic: 'first' }] });
    await expect(admin.createTopics({ topics: [{ topic: 'second' }] })).rejects.toThrow();

    const { healthy, memory } = JSON.parse(await health('--json'));
    const [warning] = memory.warnings;
    expect([healthy, warning]).toEqual([true, expect.stringMatching(/^max.topic.memory.bytes is 8\d% used/)]);
    const text = await health('--memory');
    expect(text).toContain(`warning: ${warning}`);
    expect(text).toMatch(/^topics +7\d{3} +8000 +1 +0$/m);

    const { brokers, problems } = await new ConsoleClient(broker.adminPort!).call('overview', {});
    expect(brokers[0]!.memory!.tables[0]).toEqual(memory.tables[0]);
    expect(problems).toContainEqual(
      expect.objectContaining({ level: 'warn', message: expect.stringContaining(warning) }),
    );

    const metrics = await (await fetch(`http://127.0.0.1:${broker.adminPort}/metrics`)).text();
    expect(metrics).toContain(
      `pyralog_memory_table_used_bytes{table="topics"} ${memory.tables[0].usedBytes}\n`,
    );
    expect(metrics).toContain('pyralog_memory_refusals_total{table="topics"} 1\n');
  } finally {
    await admin.disconnect();
    await broker.stop();
  }
}, 60_000);

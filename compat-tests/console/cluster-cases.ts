/** The console of three brokers, of which one goes away. */
import { Kafka, logLevel } from 'kafkajs';
import { Fleet } from '../../tests/support/fleet';
import { temporaryFolder } from './browser';
import type { Case } from './case';
import { producerOptions } from './shop';

export const clusterCases: readonly Case[] = [
  {
    name: 'cluster: every view says that a partition is unavailable, and recovers with it',
    isSlow: true,
    async run({ defer, open }) {
      const fleet = await Fleet.create({ size: 3, folder: temporaryFolder(), overrides: {}, isDirect: true });
      defer(() => fleet.end());
      await fleet.start(fleet.nodeIds);
      await fleet.serving();
      const [first, , last] = fleet.nodeIds as [number, number, number];
      const kafka = new Kafka({ brokers: [fleet.address(first)], logLevel: logLevel.NOTHING });
      const [admin, producer] = [kafka.admin(), kafka.producer(producerOptions)];
      await Promise.all([admin.connect(), producer.connect()]);
      const replicaAssignment = fleet.nodeIds.map((nodeId, partition) => ({ partition, replicas: [nodeId] }));
      await admin.createTopics({ topics: [{ topic: 't', replicaAssignment }] });
      await producer.send({
        topic: 't',
        messages: [0, 1, 2].map((partition) => ({ partition, value: `in-${partition}` })),
      });
      await admin.setOffsets({ groupId: 'g', topic: 't', partitions: [{ partition: 2, offset: '0' }] });
      await Promise.all([admin.disconnect(), producer.disconnect()]);
      const url = `http://localhost:${await fleet.adminPort(first)}/`;
      const [live, tab] = [await open(url), await open(url)];
      await live.visit('topics/t');
      await live.counts(live.rows(), 3);

      await fleet.kill([last]);
      await live.sees('main .notice', 't-2');
      await tab.visit('overview');
      await tab.sees(tab.rows('Brokers'), `${last} down`);
      await tab.sees('main', '2 of 3', /no leader/i, 'The lag of some groups is unknown');
      await tab.inspect('cluster-overview');
      await tab.visit('topics');
      await tab.sees(tab.rows('Topics'), '1 unhealthy', '≥ 2');
      await tab.visit('topics/t/partitions');
      await tab.sees(tab.rows('Partitions').last(), '2 none');
      await tab.visit('groups/g');
      await tab.sees('main', 'has no leader', 'Behind unknown');
      await tab.visit('search?q=in');
      await tab.sees('main', 'in-0', 'in-1', 't-2');
      await tab.inspect('cluster-search');
      await tab.visit('topics/t/settings');
      await tab.click('Empty topic');
      await tab.enter('Type its name to confirm', 't');
      await tab.sees('dialog [role=alert]', /^(?!.*may have).*t-2.*Nothing was deleted/);
      await tab.visit('topics/t');
      await tab.sees('main', 'in-0', 'in-1', 't-2');
      await tab.inspect('cluster-records');

      await fleet.start([last]);
      for (const one of [live, tab]) await one.sees('main', /^(?!.*t-2).*in-2/);
      await tab.visit('overview');
      await tab.sees('main', '3 of 3');
      await tab.sees(tab.rows('Groups that lag most'), 'g Empty 1');
    },
  },
];

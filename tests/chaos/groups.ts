/**
 * One group of clients of others, while brokers are killed: `npm run chaos -- groups [--kind consumer] [--nodes 3]
 * [--seconds 60] [--every 15] [--clients java,franz-go]`.
 *
 *   consumer    consumers of several makes, to which the broker assigns the partitions (KIP-848)
 *   migration   Java's consumers, which change from the classic protocol to that one and back
 *   share       Java's share consumers (KIP-932)
 *   streams     an application of Kafka Streams, to which the broker assigns the tasks (KIP-1071)
 *
 * In the end, the group must have read every acknowledged record and have its positions behind the last ones. Records
 * that were read but not yet committed may come twice; their number is printed. Exit code: 0 all of this holds; 1 a
 * check failed, or there was no progress; 2 not run.
 */
import { commandArgs, runProgram } from '../bench/brokers';
import { clusterAt } from './clients';
import { loads } from './groups/loads';
import { makes } from './groups/makes';
import { whileKilling } from './killed-in-turn';

function chosen<T>(flag: string, known: Readonly<Record<string, T>>, name: string): T {
  if (!Object.hasOwn(known, name))
    throw new Error(`${flag} takes ${Object.keys(known).join(', ')}, not ${name}`);
  return known[name]!;
}

async function main(): Promise<number> {
  const { after } = commandArgs();
  const kind = after('--kind', 'consumer');
  const load = chosen('--kind', loads, kind);
  const names = kind === 'consumer' ? after('--clients', Object.keys(makes).join()).split(',') : ['java'];
  for (const make of new Set(names.map((name) => chosen('--clients', makes, name)))) await make.prepare();
  const number = (flag: string, otherwise: number): number => Number(after(flag, String(otherwise)));
  const size = number('--nodes', 3);
  const overrides = {
    'default.replication.factor': String(Math.min(3, size)),
    'offsets.topic.replication.factor': String(Math.min(3, size)),
    'offsets.topic.num.partitions': '3',
  };
  const kills = { size, everyMs: 1000 * number('--every', 15), overrides };
  return whileKilling(kills, (bootstrap) => {
    const cluster = clusterAt(bootstrap);
    return load({ bootstrap, cluster, names, seconds: number('--seconds', 60) }).finally(() =>
      cluster.close(),
    );
  });
}

runProgram(main);

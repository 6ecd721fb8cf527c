/** Arguments of `pyralog registry` and `pyralog rest-proxy`. */
import type { ServiceName } from '../../config/environment/services';
import { type StartArguments, startOptions } from './arguments';

export interface ServiceArguments extends StartArguments {
  /** Absent for `pyralog start`. */
  readonly service?: ServiceName;
  readonly bootstrap?: string | undefined;
}

export const serviceCommands: readonly (readonly [name: ServiceName, describe: string])[] = [
  ['registry', 'Run only a schema registry, against any Kafka cluster'],
  ['rest-proxy', 'Run only the HTTP API, against any Kafka cluster'],
];

/** Declarations for yargs. */
export const serviceOptions = {
  bootstrap: {
    type: 'string',
    alias: ['b', 'bootstrap-server'],
    describe: 'Bootstrap servers: host:port, separated by commas',
    defaultDescription: 'from the properties file, or localhost:9092',
  },
  host: {
    type: 'string',
    describe: 'Address to listen on; 0.0.0.0 accepts other machines',
    defaultDescription: 'localhost; all interfaces with a properties file or --env',
  },
  port: {
    type: 'number',
    describe: 'HTTP port; 0 picks a free one',
    defaultDescription: 'from the properties file; 8081 for the registry, 8082 for the proxy',
  },
  override: startOptions.override,
  env: { type: 'boolean', describe: "Also read the environment variables of Confluent's image" },
  'log-level': startOptions['log-level'],
} as const;

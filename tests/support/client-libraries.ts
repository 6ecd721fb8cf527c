import { createRequire } from 'node:module';

/** Loads one of the libraries with which KafkaJS's registry client writes and reads records. */
export const clientLibrary = (name: 'ajv' | 'avsc' | 'protobufjs') =>
  createRequire(`${process.cwd()}/node_modules/@kafkajs/confluent-schema-registry/`)(name);

/** Tests real clients against a broker: `npm run compat -- [NAME...] [--except NAME,NAME]`. */

import { abortedSuite } from './aborted/suite';
import { debeziumAdviceSuite } from './apicurio-v2/advice';
import { debeziumEditsSuite } from './apicurio-v2/edits';
import { debeziumAvroSuite } from './apicurio-v2/suite';
import { apicurioSuite } from './apicurio-v3/suite';
import { clusterSuite } from './cluster/suite';
import { debeziumSuite } from './connect/debezium';
import { connectSuite } from './connect/suite';
import { deliveriesSuite, quickDeliveriesSuite } from './deliveries/suite';
import { executableSuite } from './executable/suite';
import { flinkSuite } from './flink/suite';
import { franzGoSuite } from './franz-go/suite';
import {
  javaAdminSuite,
  javaSharesSuite,
  javaStreamsSuite,
  javaSuite,
  javaTransactionsSuite,
} from './java/suite';
import { kafkaGoSuite } from './kafka-go/suite';
import { kafkaJavascriptSuite } from './kafka-javascript/suite';
import { kafkaPythonSuite } from './kafka-python/suite';
import { consumerEventsSuite } from './kafka-tools/consumer-events';
import { adminKafkaToolsSuite, kafkaToolsSuite, securedKafkaToolsSuite } from './kafka-tools/suite';
import { kafkajsSuite } from './kafkajs/suite';
import { kcatSuite } from './kcat/suite';
import { createdAgainSuite } from './librdkafka/created-again';
import { restartsSuite } from './librdkafka/restarts';
import { librdkafkaSuite } from './librdkafka/suite';
import { healthyClientsSuite, healthyDebeziumSuite } from './mistakes/healthy';
import { mistakesSuite, quickMistakesSuite } from './mistakes/suite';
import { prometheusSuite } from './prometheus/suite';
import { pyralogSuite } from './pyralog/suite';
import { registrySuite } from './registry/suite';
import { runSuites } from './runner';
import { saramaSuite } from './sarama/suite';
import { securitySuite } from './security/suite';
import { standaloneSuite } from './standalone/suite';
import type { Suite } from './suite';
import { telemetrySuite } from './telemetry/suite';
import { testingSuite } from './testing/suite';

const suites: readonly Suite[] = [
  kafkajsSuite,
  kcatSuite,
  librdkafkaSuite,
  createdAgainSuite,
  restartsSuite,
  kafkaJavascriptSuite,
  kafkaPythonSuite,
  franzGoSuite,
  saramaSuite,
  kafkaGoSuite,
  javaSuite,
  javaAdminSuite,
  javaTransactionsSuite,
  javaStreamsSuite,
  javaSharesSuite,
  connectSuite,
  debeziumSuite,
  debeziumAvroSuite,
  debeziumEditsSuite,
  debeziumAdviceSuite,
  apicurioSuite,
  registrySuite,
  pyralogSuite,
  clusterSuite,
  executableSuite,
  kafkaToolsSuite,
  telemetrySuite,
  prometheusSuite,
  securedKafkaToolsSuite,
  adminKafkaToolsSuite,
  consumerEventsSuite,
  securitySuite,
  testingSuite,
  standaloneSuite,
  quickMistakesSuite,
  mistakesSuite,
  healthyClientsSuite,
  healthyDebeziumSuite,
  flinkSuite,
  abortedSuite,
  quickDeliveriesSuite,
  deliveriesSuite,
];

runSuites(suites, process.argv.slice(2));

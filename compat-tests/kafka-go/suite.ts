import { goSuite } from '../go';

/** segmentio/kafka-go, pinned in go.mod; the cases are in main.go. */
export const kafkaGoSuite = goSuite('kafka-go', 300_000);

import { goSuite } from '../go';

/** sarama, pinned in go.mod; the cases are in main.go. */
export const saramaSuite = goSuite('sarama', 600_000);

import { goSuite } from '../go';

/** franz-go, pinned in go.mod; the cases are in main.go. */
export const franzGoSuite = goSuite('franz-go', 600_000);

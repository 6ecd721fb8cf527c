/** `--log-level`, and the environment variable that stands in for it in containers. */
import type { LogLevel } from '../../telemetry/levels';
import { UsageError } from './arguments';

const VARIABLE = 'PYRALOG_LOG_LEVEL';
const levels: readonly LogLevel[] = ['TRACE', 'DEBUG', 'INFO', 'WARN', 'ERROR'];

/** @throws UsageError */
export function logLevelOf(option: string | undefined, environment: NodeJS.ProcessEnv): LogLevel {
  const text = option ?? (environment[VARIABLE] || 'info');
  const level = levels.find((name) => name === text.trim().toUpperCase());
  if (level !== undefined) return level;
  const source = option === undefined ? `${VARIABLE}=` : '--log-level ';
  throw new UsageError(`${source}${text}: expected trace, debug, info, warn or error`);
}

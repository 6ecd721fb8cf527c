/** Turns a command into records. Pure and repeatable: it changes nothing, and the store applies the records. */
import { RecordBatch } from './batch';
import type { Decision, WriteCommand, WriteResult } from './commands';
import { checkUnreferenced, deleteSubject, deleteVersion } from './delete';
import { notPermitted, RegistryError, RegistryErrorCode } from './errors';
import { checkSetting, type RegistryLimits } from './limits';
import { contextOf, isInScope, splitSubject } from './names';
import { configRecord, modeRecord } from './records';
import { register, type WriterContext } from './register';
import { checkWritable, modeInScope } from './scopes';
import type { RegistryState } from './state';
import type { SubjectConfig } from './types';

type Command<Kind> = Extract<WriteCommand, { kind: Kind }>;

export function decide(state: RegistryState, command: WriteCommand, writer: WriterContext): Decision {
  const batch = new RecordBatch(state);
  try {
    const result =
      command.kind === 'register'
        ? register(state, command, batch, writer)
        : change(state, command, batch, writer.limits);
    return { records: batch.finish(), result };
  } catch (error) {
    if (!(error instanceof RegistryError)) throw error;
    return { records: [], result: { kind: 'error', errorCode: error.errorCode, message: error.message } };
  }
}

function change(
  state: RegistryState,
  command: Exclude<WriteCommand, Command<'register'>>,
  batch: RecordBatch,
  limits: RegistryLimits,
): WriteResult {
  switch (command.kind) {
    case 'delete-version':
      return { kind: 'deleted', versions: deleteVersion(state, command, batch) };
    case 'delete-subject':
      return { kind: 'deleted', versions: deleteSubject(state, command, batch) };
    case 'update-config':
      return { kind: 'configured', config: updateConfig(state, command, batch, limits) };
    case 'delete-config':
      checkWritable(state, command.subject);
      if (state.config(command.subject) !== null)
        batch.remove({ keytype: 'CONFIG', subject: command.subject });
      break;
    case 'set-mode':
      checkSetting(state, limits, command.subject, [state.mode(command.subject), command.mode]);
      setMode(state, command, batch);
      break;
    case 'delete-mode':
      deleteMode(state, command, batch);
      break;
    case 'delete-context':
      deleteContext(state, command.context, batch);
  }
  return { kind: 'done' };
}

function updateConfig(
  state: RegistryState,
  command: Command<'update-config'>,
  batch: RecordBatch,
  limits: RegistryLimits,
): SubjectConfig {
  checkWritable(state, command.subject);
  const unset: readonly string[] = command.unset;
  const kept = Object.entries(state.config(command.subject) ?? {}).filter(([name]) => !unset.includes(name));
  const changed = Object.entries(command.config).filter(([, value]) => value !== undefined);
  const config: SubjectConfig = Object.fromEntries([...kept, ...changed]);
  checkSetting(state, limits, command.subject, [state.config(command.subject), config]);
  batch.put(configRecord(command.subject, config));
  return config;
}

function setMode(
  state: RegistryState,
  { subject, mode, isForced }: Command<'set-mode'>,
  batch: RecordBatch,
): void {
  if (mode === 'IMPORT' && !isForced && modeInScope(state, subject) !== 'IMPORT') {
    const subjects = [...state.subjects()].filter((each) => isInScope(each, subject));
    if (subjects.some((each) => state.latest(each) !== null))
      throw notPermitted('IMPORT mode needs a scope without subjects, or force=true');
    // Soft-deleted versions would block their ids.
    for (const each of subjects.flatMap((name) => state.versions(name))) {
      checkUnreferenced(each, state.referrers(each.subject, each.version));
      batch.removeVersion(each);
    }
  }
  batch.put(modeRecord(subject, mode));
}

function deleteMode(
  state: RegistryState,
  { subject, isRecursive }: Command<'delete-mode'>,
  batch: RecordBatch,
): void {
  const { context, name } = splitSubject(subject ?? '');
  for (const scope of state.modeScopes()) {
    if (scope === subject || (isRecursive && name === '' && contextOf(scope) === context))
      batch.remove({ keytype: 'MODE', subject: scope });
  }
}

function deleteContext(state: RegistryState, context: string, batch: RecordBatch): void {
  if ([...state.subjects()].some((subject) => contextOf(subject) === context))
    throw new RegistryError(RegistryErrorCode.CONTEXT_NOT_EMPTY, `Context ${context} still has subjects`);
  if (state.hasContextRecord(context)) batch.remove({ keytype: 'CONTEXT', context });
}

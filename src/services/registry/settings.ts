import type { CompatibilityLevel } from './state/types';

/** The registry reads these at each request, so they may be getters. */
export interface RegistrySettings {
  /** Applies where no config record does. Confluent's `schema.compatibility.level`. */
  readonly compatibilityLevel: CompatibilityLevel;
  /** Also rejects changes that Confluent accepts although they corrupt data. */
  readonly isStrict: boolean;
  /** Confluent's `mode.mutability`. */
  readonly isModeMutable: boolean;
  /** Confluent's `schema.validate.new.schemas`; by default true. A config record overrides it. */
  readonly validatesNewSchemas?: boolean;
}

export const DEFAULT_SETTINGS: RegistrySettings = {
  compatibilityLevel: 'BACKWARD',
  isStrict: false,
  isModeMutable: true,
};

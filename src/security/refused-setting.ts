/** A security setting that cannot be applied, which fails startup. The message names the key, never a password. */
export class RefusedSettingError extends Error {
  override readonly name = 'RefusedSettingError';
  readonly code = 'REFUSED_SETTING';

  /** @param withoutValues  The message without the value of any setting, which a variable may have filled. */
  constructor(
    message: string,
    readonly withoutValues: string | null = null,
  ) {
    super(message);
  }
}

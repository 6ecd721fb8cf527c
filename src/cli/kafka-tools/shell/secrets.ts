const SECRET_SETTING = /(?:password|secret|jaas|keystore\.key|passphrase|token|scram)[^=]*[=:]/i;

/**
 * The arguments of a command for an error message. One that sets a secret is hidden up to the next option,
 * because the shell splits an unquoted value at its spaces.
 */
export function withoutSecrets(args: readonly string[]): readonly string[] {
  let isHiding = false;
  return args.map((argument) => {
    isHiding = SECRET_SETTING.test(argument) || (isHiding && !/^--[a-z-]+$/.test(argument));
    return isHiding ? '[hidden]' : argument;
  });
}

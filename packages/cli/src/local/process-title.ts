/**
 * Process title for commands that take an invite. Every local user can read a process's arguments, and an
 * invite contains the network secret. Imports nothing, because launchers on an old Node load it too.
 */

/** Overwrites the arguments in the process list if they may contain an invite. `process.argv` stays. */
export function hideInvite(args: readonly string[]): void {
  if (args.some((arg) => /^(?:join|--join(?:=.*)?)$/s.test(arg))) process.title = 'cairn join'
}

/** The path of the data directory: the given one, `CAIRN_HOME`, or `~/.cairn`. */
import { homedir } from 'node:os'
import { join, resolve } from 'node:path'
import { CairnError } from '@cairn/core'

/** @throws CairnError BAD_REQUEST for `--home ""`, which usually comes from an unset variable */
export function homePath(input: string | undefined): string {
  if (input === '') {
    throw new CairnError('BAD_REQUEST', '--home is empty', {
      hint: 'check for an unset variable; the default is ~/.cairn'
    })
  }
  return resolve(input ?? (process.env.CAIRN_HOME || join(homeOfUser(), '.cairn')))
}

/** @throws CairnError BAD_REQUEST for a user unknown to the system, as in containers */
function homeOfUser(): string {
  try {
    return homedir()
  } catch (cause) {
    throw new CairnError('BAD_REQUEST', 'this user has no home folder', {
      cause,
      hint: 'give a data directory: --home DIR, or CAIRN_HOME=DIR'
    })
  }
}

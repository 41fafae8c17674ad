/** Failures that a caller expects, such as that of a name which does not exist. */
import { CairnError, type ErrorCode } from '@cairn/core'

/** For `catch`: turns errors with these codes into `undefined`, and throws all others again. */
export function undefinedOn(...codes: ErrorCode[]): (error: unknown) => undefined {
  return (error) => {
    if (!codes.some((code) => CairnError.is(error, code))) throw error
  }
}

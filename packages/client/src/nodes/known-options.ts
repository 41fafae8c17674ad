/** The test of an object of options against the known ones. */
import { nearest } from '@cairn/core'

/** Requires every option of a type, so that none can be forgotten here. */
export type KnownOptions<T> = Readonly<Record<keyof T, true>>
export type OptionNames = Readonly<Record<string, true>>

/** @throws TypeError if the call does not know an option */
export function checkOptions(call: string, options: unknown, known: OptionNames): void {
  const error = wrongOption(call, options, known)
  if (error !== undefined) throw error
}

export function wrongOption(call: string, args: unknown, known: OptionNames): TypeError | undefined {
  if (args === undefined) return undefined
  if (typeof args !== 'object' || args === null)
    return new TypeError(`the options of ${call} must be an object`)
  const names = Object.keys(known)
  const wrong = Object.entries(args).find(([key, value]) => value !== undefined && !names.includes(key))
  if (wrong === undefined) return undefined
  const suggestion = nearest(wrong[0], names)
  const hint =
    suggestion === undefined ? `known options are ${names.join(', ')}` : `did you mean ${suggestion}?`
  return new TypeError(`${call} has no option ${wrong[0]}: ${hint}`)
}

/** Parser of the error of a read whose copies are all on sleeping machines. */
import { ASLEEP_PREFIX, CairnError } from './errors.ts'

export interface SleepingBlock {
  /** The CID under which the block is stored, if the message has it. */
  readonly cid: string | undefined
  /** The names of the machines with a copy. Any one of them can provide the block. */
  readonly machines: readonly string[]
}

/** Undefined for any other error. A client of several nodes joins their messages with semicolons. */
export function sleepingBlockOf(error: unknown): SleepingBlock | undefined {
  if (!CairnError.is(error, 'NO_PROVIDER')) return undefined
  const [before = '', after] = error.message.split(ASLEEP_PREFIX)
  const [names = ''] = after?.split(/[;\n]/) ?? []
  const machines = names.split(',').flatMap((name) => name.trim() || [])
  return machines.length === 0 ? undefined : { cid: /provide (\w+): $/.exec(before)?.[1], machines }
}

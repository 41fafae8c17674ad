/** The two rules for a machine that is off, and the program that plays them. */
import { compile, type Program } from '../../../test/simulation/machine/bundle.ts'

export interface Rule {
  readonly flags: string
  /** The time after which a machine that is off counts as gone. */
  readonly goneAfterHours: number
}

export const RULES = {
  new: { flags: '', goneAfterHours: 72 },
  '0.5.0': { flags: '--max-offline 0', goneAfterHours: 0 }
} satisfies Record<string, Rule>

/**
 * The shipped program with one edit. The core's clock for data timeouts leaves out suspensions, but a jump
 * stands for hours in which the node ran. Without the edit, ten minutes of grace for garbage would last a
 * week, and never end on a laptop.
 */
export function compileForJumps(): Promise<Program> {
  return compile([{ file: 'core/src/core.ts', find: 'core.stalledMs += lateMs', put: 'void lateMs' }])
}

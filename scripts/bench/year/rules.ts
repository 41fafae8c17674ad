/** The two rules for a machine that is off, and the edits that fit the program to the scale. */
import type { Edit } from '../../../test/simulation/machine/bundle.ts'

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
 * The core's clock for data timeouts leaves out suspensions, but a jump stands for hours in which the node
 * ran. Without this edit, ten minutes of grace for garbage would last a week, and never end on a laptop.
 */
const COUNT_JUMPS: Edit = { file: 'core/src/core.ts', find: 'core.stalledMs += lateMs', put: 'void lateMs' }

/**
 * A store reserves a segment, its write buffers and a ballast. At their largest they take 0.02 % of a disk
 * for 500 GB a person, but unscaled they would take 11 % of the disks here. So they get their smallest sizes.
 */
const SCALE_RESERVE: readonly Edit[] = [
  ['SEGMENT_BYTES_MAX = 256 * MiB', 'SEGMENT_BYTES_MAX = 4 * MiB'],
  ['WRITE_BUFFER_BYTES_MAX = 16 * MiB', 'WRITE_BUFFER_BYTES_MAX = MiB / 4'],
  ['BALLAST_BYTES_MAX = 8 * MiB', 'BALLAST_BYTES_MAX = MiB / 2']
].map(([find = '', put = '']) => ({ file: 'store/src/segments/free-space.ts', find, put }))

export const SCALE_EDITS: readonly Edit[] = [COUNT_JUMPS, ...SCALE_RESERVE]

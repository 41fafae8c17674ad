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
const COUNT_JUMPS: Edit = {
  file: 'core/src/core.ts',
  find: 'core.stalledMs += lateMs',
  // The shipped clock lets no fetch time out in a jump, and neither may this edit.
  put: `{
    for (const load of core.fetches.loads.values()) load.aliveMs = load.lastReplyMs = nowMs
    for (const transfer of core.fetches.transfers.values()) {
      transfer.startedMs += lateMs
      transfer.progressMs = nowMs
    }
  }`
}

/**
 * The lines carry nothing in a jump, which the transport would take for a stall. A block takes an hour at
 * this scale, so each jump would discard hours of every line. Only a jump makes a wait of half an hour.
 */
const SURVIVE_JUMPS: readonly Edit[] = [
  {
    file: 'node/src/channels/read-ahead.ts',
    find: 'if (quietMs >= stallMs) stalled()',
    put: `if (quietMs > 1_800_000) {
      this.#receivedMs = performance.now()
      this.#arm(stallMs)
    } else if (quietMs >= stallMs) stalled()`
  },
  {
    file: 'node/src/net/lane.ts',
    find: 'const quietMs = pending.busy ?',
    put: `if (now - pending.lastMessageMs > 1_800_000) pending.lastMessageMs = now
      const quietMs = pending.busy ?`
  }
]

/**
 * A store reserves a segment, its write buffers and a ballast. At their largest they take 0.02 % of a disk
 * for 500 GB a person, but unscaled they would take 11 % of the disks here. So they get their smallest sizes.
 */
const SCALE_RESERVE: readonly Edit[] = [
  ['SEGMENT_BYTES_MAX = 256 * MiB', 'SEGMENT_BYTES_MAX = 4 * MiB'],
  ['WRITE_BUFFER_BYTES_MAX = 16 * MiB', 'WRITE_BUFFER_BYTES_MAX = MiB / 4'],
  ['BALLAST_BYTES_MAX = 8 * MiB', 'BALLAST_BYTES_MAX = MiB / 2']
].map(([find = '', put = '']) => ({ file: 'store/src/segments/free-space.ts', find, put }))

export const SCALE_EDITS: readonly Edit[] = [COUNT_JUMPS, ...SURVIVE_JUMPS, ...SCALE_RESERVE]

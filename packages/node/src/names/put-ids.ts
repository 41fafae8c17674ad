/**
 * The ids of this node's puts. In a private network they are dots (`refs/rules/gone-set.ts` in the core).
 * A dot that is used twice would let the drop of one pin take another. So a new run begins at each start, and
 * at each sign that this process was resumed from an image of its memory.
 */
import { randomBytes } from 'node:crypto'
import { dotText, isRunAhead, RUN_BYTES, RUN_PUTS_MAX } from '@cairn/core'
import type { Shell } from '../shell/shell.ts'

/** Elsewhere the id of a put need only differ from those of the pin's other puts. */
const PLAIN_ID_BYTES = 4
/** A larger step of the wall clock against the monotonic one is a suspension or a correction, ms. */
const JUMP_MS = 5_000

export function createPutIds({ core, claimer }: Pick<Shell, 'core' | 'claimer'>): () => string {
  if (!claimer.shared) return () => randomBytes(PLAIN_ID_BYTES).toString('hex')
  const circumstances = () => {
    const { isBehind, lineage } = core.refs.voter
    return { offsetMs: Date.now() - performance.now(), voter: `${isBehind} ${lineage}` }
  }
  let next = { run: '', counter: RUN_PUTS_MAX }
  let last = { offsetMs: 0, voter: '' }
  return () => {
    const now = circumstances()
    const mayBeResumed = now.voter !== last.voter || Math.abs(now.offsetMs - last.offsetMs) > JUMP_MS
    if (mayBeResumed || next.counter === RUN_PUTS_MAX || isRunAhead(core.refs.table.gone, next))
      next = { run: randomBytes(RUN_BYTES).toString('hex'), counter: 0 }
    last = now
    const id = dotText(next)
    next.counter++
    return id
  }
}

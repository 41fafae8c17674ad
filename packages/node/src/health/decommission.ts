/**
 * Leaving for good. The one rule has the other members take over what this node holds. This only waits for
 * that, says how far it is, and gives up if nothing moves. If the others could not keep N copies without this
 * node, it stays. A forced leave neither waits nor stays.
 */
import { setTimeout as wait } from 'node:timers/promises'
import { CairnError, counted, type Departure, mayLeave, members } from '@cairn/core'
import type { LeaveOptions } from '../api/node.ts'
import { inquire } from '../shell/core-requests.ts'
import type { Shell } from '../shell/shell.ts'

/** How often to look what is still to be handed over, ms. */
const LOOK_MS = 200
/** A handover without progress is given up after this, ms. Retries of a repair are up to 30 s apart. */
const STALL_MS = 60_000
/** How long the last messages of a leaving member have to get out, ms. */
const FAREWELL_MS = 300
/** How many of the names and pins are named that would have too few copies. */
const NAMED_MAX = 5

/** Resolves once the others hold everything, unless it was forced, and know that this member has left. */
export async function depart(shell: Shell, options: LeaveOptions): Promise<void> {
  options.signal?.throwIfAborted()
  shell.usable()
  if (options.force !== true) {
    await shell.settled()
    await shell.told()
    const departure = mayLeave(shell.core)
    if (departure.verdict === 'stay') throw await tooFew(shell, departure)
  }
  shell.dispatch({ type: 'leave' })
  // blocks that are still being received may get a receipt, and then must be handed over, too
  await shell.settled()
  if (options.force !== true) await handedOver(shell, options)
  shell.dispatch({ type: 'left-now' })
  await wait(FAREWELL_MS)
}

/** Waits until N others have said that they hold each block, and that they stay. */
async function handedOver(shell: Shell, { onProgress, signal, stallMs = STALL_MS }: LeaveOptions) {
  let least = Number.POSITIVE_INFINITY
  let movedMs = performance.now()
  for (;;) {
    await shell.told()
    shell.usable()
    const departure = mayLeave(shell.core)
    const { verdict, left } = departure
    if (verdict === 'stay') {
      // Other members began to leave, died or filled up meanwhile.
      const error = tooFew(shell, departure)
      shell.dispatch({ type: 'stay' })
      throw await error
    }
    onProgress?.(left)
    if (verdict === 'go' && (await othersStay(shell))) return
    if (left.blocks < least) {
      least = left.blocks
      movedMs = performance.now()
    } else if (performance.now() - movedMs > stallMs) throw stalled(left.blocks)
    await wait(LOOK_MS, undefined, signal === undefined ? {} : { signal }).catch((error: unknown) => {
      throw signal?.aborted ? signal.reason : error
    })
  }
}

/** Whether the other members stay. Asked about no block, a member only answers if it does. */
async function othersStay(shell: Shell): Promise<boolean> {
  const { silent } = await inquire(shell, [])
  await shell.told()
  return mayLeave(shell.core, silent).verdict === 'go'
}

function stalled(blocks: number): CairnError {
  return new CairnError(
    'TOO_FEW_REPLICAS',
    `the others took nothing more, and ${counted(blocks, 'block')} would be left behind`,
    {
      hint: 'the others are full or away: add room and leave again, or stop and keep the disk'
    }
  )
}

/** The reason why this node must stay: how many copies would be left of what, and who is missing. */
async function tooFew(shell: Shell, { short }: Departure): Promise<CairnError> {
  const others = members(shell.core.membership).filter(({ id }) => id !== shell.id)
  const leaving = others.filter(({ state }) => state === 'leaving').map(({ id }) => shell.nameOf(id))
  const rivals = leaving.length === 0 ? '' : `; leaving already: ${leaving.join(', ')}`
  const counts = short.map(({ copies, blocks }) => {
    return `${counted(blocks, 'block')} would have ${copiesText(copies)}`
  })
  const names = await namesAbove(shell, short.at(-1)?.copies ?? 0)
  return new CairnError(
    short[0]?.copies === 0 ? 'LAST_COPY' : 'TOO_FEW_REPLICAS',
    `${shell.nameOf(shell.id)} can't leave: ${counts.join(', ')} left without it${names}${rivals}`,
    {
      hint:
        'start another member or make room on the others first; ' +
        'or give up these copies: cairn leave --force'
    }
  )
}

function copiesText(copies: number): string {
  return copies === 0 ? 'no copy' : copies === 1 ? 'only 1 copy' : `only ${copies} copies`
}

/** Names and pins that want more copies than could be kept. */
async function namesAbove(shell: Shell, copies: number): Promise<string> {
  const refs = await shell.refs.list()
  const short = refs.filter(({ root, replicas }) => root !== undefined && replicas > copies)
  if (short.length === 0) return ''
  const named = short.slice(0, NAMED_MAX).map(({ name, metadata }) => metadata.title ?? name)
  const more = short.length > named.length ? ` and ${short.length - named.length} more` : ''
  return ` (${named.join(', ')}${more})`
}

/** One-line impact of losing a node. */
import type { Safety } from '@cairn/client'
import { leastCopies } from '@cairn/client/internal'
import { counted, sized } from '@cairn/core'

export interface Loss {
  tone: 'soft' | 'warn' | 'bad'
  text: string
}

export const LOSS_OF_RELAY: Loss = {
  tone: 'warn',
  text: 'Without it, the nodes behind routers could not connect.'
}

/** The argument is the network's status without that node. */
export function lossOf(safety: Safety): Loss {
  const { byCopies, bytesByCopies, blocks, nameProblems = [] } = safety
  if (blocks === 0) return { tone: 'soft', text: 'Nothing would be lost with it.' }
  const least = leastCopies(safety)
  if (least === 0) {
    const lost = `${counted(byCopies[0] ?? 0, 'block')} (${sized(bytesByCopies[0] ?? 0)})`
    return { tone: 'bad', text: `${lost} would be lost with it.` }
  }
  if (nameProblems.some(({ problem }) => problem === 'no-quorum'))
    return { tone: 'warn', text: 'Without it, some names would have no quorum.' }
  const left = least === 1 ? 'some data would have one copy' : `everything would have ${least} copies`
  return { tone: least === 1 ? 'warn' : 'soft', text: `Without it, ${left}.` }
}

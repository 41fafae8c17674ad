/** What would go with one machine, in a sentence. */
import type { Safety } from '@cairn/client'
import { counted, sized } from '@cairn/core'

export interface Loss {
  tone: 'soft' | 'warn' | 'bad'
  text: string
}

/** @param supposed how safe all would be without it */
export function lossOf({
  byCopies,
  bytesByCopies,
  blocks
}: Pick<Safety, 'byCopies' | 'bytesByCopies' | 'blocks'>): Loss {
  const least = byCopies.findIndex((some) => some > 0)
  if (blocks === 0 || least < 0) return { tone: 'soft', text: 'Nothing would be lost with it.' }
  if (least === 0) {
    const lost = `${counted(byCopies[0] ?? 0, 'block')} (${sized(bytesByCopies[0] ?? 0)})`
    return { tone: 'bad', text: `${lost} would be lost with it.` }
  }
  const left = least === 1 ? 'of some one copy is left' : `${least} copies of everything are left`
  return { tone: least === 1 ? 'warn' : 'soft', text: `Without it, ${left}.` }
}

/** The number of copies that Cairn reports for content: that of its weakest block. */
import type { Safety } from '@cairn/blocks/api'

/** Content without blocks has all its copies. */
export function leastCopies({ byCopies, wanted }: Pick<Safety, 'byCopies' | 'wanted'>): number {
  const least = byCopies.findIndex((blocks) => blocks > 0)
  return least === -1 ? wanted : least
}

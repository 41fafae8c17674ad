/** Registry of the links that users shared from this node. Such a link works only while it is listed here. */
import { CairnError } from '@cairn/core'
import type { SharedLink, SharedLinks } from '../api/access.ts'
import { serialQueue } from '../base/serial-queue.ts'

/** The whole list is rewritten by each change, and a link takes under 1 kB as a rule. */
export const SHARED_LINKS_MAX = 2_000

/** @param save persists the list; a change takes effect only after it is saved */
export function createSharedLinks(
  stored: readonly SharedLink[],
  save: (links: readonly SharedLink[]) => Promise<void>
): SharedLinks {
  let links = stored
  const enqueue = serialQueue()
  const change = (update: () => readonly SharedLink[]): Promise<void> =>
    enqueue(async () => {
      const next = update()
      await save(next)
      links = next
    })
  return {
    has: (id) => links.some((link) => link.id === id),
    list: (nowMs) => links.filter(({ untilMs }) => untilMs >= nowMs),
    add: (link) =>
      change(() => {
        const live = links.filter(({ untilMs }) => untilMs >= link.createdMs)
        if (live.length < SHARED_LINKS_MAX) return [...live, link]
        throw new CairnError('TOO_LARGE', `this node already has ${SHARED_LINKS_MAX} shared links`, {
          hint: 'revoke some in the web UI'
        })
      }),
    remove: (id) =>
      change(() => {
        if (links.some((link) => link.id === id)) return links.filter((link) => link.id !== id)
        throw new CairnError('NOT_FOUND', 'this node has no such link')
      })
  }
}

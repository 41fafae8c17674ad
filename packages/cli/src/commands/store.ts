/** `cairn store rebuild`: rebuild a stopped node's index from its segment files. */
import type { Command } from 'commander'
import { plural, size } from '../output/format.ts'
import { bar } from '../output/progress.ts'
import { act, type Program, type Session } from '../session/session.ts'

export function addStore(root: Command, program: Program): void {
  const store = root
    .command('store')
    .summary("repair a stopped node's store: rebuild")
    .description("Offline maintenance of a stopped node's store.")
    .helpCommand(false)
  store
    .command('rebuild')
    .summary('rebuild the index from the segments')
    .description(
      "Rebuild the store's index from its segments. Deleted data does not come back. The node must be " +
        'stopped. A node that finds its index damaged rebuilds it automatically.'
    )
    .action(act(program, rebuild))
}

async function rebuild({ out, home }: Session): Promise<void> {
  const { rebuildHome } = await import('@cairn/node')
  const startedMs = performance.now()
  const { blocks, bytes, diskBytes } = await rebuildHome(home, {
    onProgress: ({ bytes, total, blocks }) =>
      out.live.show(
        () => `reading ${bar(bytes, total)} ${size(bytes)}/${size(total)} · ${plural(blocks, 'block')}`
      )
  })
  const elapsedMs = Math.round(performance.now() - startedMs)
  out.result(
    { blocks, bytes, diskBytes, tookMs: elapsedMs },
    () => `index rebuilt: ${plural(blocks, 'block')} (${size(bytes)})`
  )
}

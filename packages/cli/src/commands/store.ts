/** `cairn store rebuild|export`: rebuild a stopped node's index, or export its blocks, from its segments. */
import { type Block, carOf, cidOfKey } from '@cairn/blocks'
import type { Command } from 'commander'
import { EXIT } from '../output/failure.ts'
import { plural, safe, size } from '../output/format.ts'
import { bar } from '../output/progress.ts'
import { act, type Program, type Session } from '../session/session.ts'
import { carOutput, isCarOnStdout } from './car.ts'
import { addStoreRestore } from './store-restore.ts'

export function addStore(root: Command, program: Program): void {
  const store = root
    .command('store')
    .summary("repair or read a stopped node's store: rebuild, export, restore")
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
  store
    .command('export')
    .argument('[DIR]', 'a data directory, one of its disks, or a folder of segments (default: --home)')
    .summary('write all blocks as a CAR file for IPFS tools')
    .description(
      'Write every block in the segments, uncompressed and verified, as a CAR file for ipfs dag import. It ' +
        'changes nothing in DIR and needs no index. Damaged parts are reported and skipped, with exit code 7.'
    )
    .option('-o, --output <FILE>', 'output file (default: stdout)')
    .action(act(program, exportStore, { stdoutIsContent: isCarOnStdout }))
  addStoreRestore(store, program)
}

async function exportStore(session: Session, path: string | undefined, command: Command): Promise<number> {
  const { out, home, signal } = session
  const write = carOutput(session, command)
  const { exportBlocks } = await import('@cairn/node')
  const counts = { blocks: 0, damaged: 0 }
  const onDamage = (message: string): void => {
    counts.damaged++
    out.warn(`skipped: ${safe(message)}`)
  }
  async function* blocks(): AsyncGenerator<Block> {
    for await (const { key, bytes } of exportBlocks(path ?? home, { onDamage })) {
      signal.throwIfAborted()
      counts.blocks++
      yield { cid: cidOfKey(key, 'raw'), bytes }
    }
  }
  const rest = blocks()
  const { done, value: first } = await rest.next()
  async function* all(): AsyncGenerator<Block> {
    if (done !== true) yield first
    yield* rest
  }
  // Some tools refuse a CAR without a root.
  const file = await write(carOf(done === true ? [] : [first.cid], all()))
  if (file !== undefined)
    out.result(
      { ...file, ...counts },
      () => `${file.path}  ${size(file.size)}  ${plural(counts.blocks, 'block')}`
    )
  return counts.damaged > 0 ? EXIT.integrity : EXIT.ok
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

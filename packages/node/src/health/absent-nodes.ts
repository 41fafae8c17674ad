/** Record of the nodes that were absent at the last healthy survey (`core/src/safety/absent-nodes.ts`). */
import { join } from 'node:path'
import { lowestReplicas, mayHaveLostBlocks, type PeerId } from '@cairn/core'
import { asCairnError } from '../base/errors.ts'
import { readIfExists, writeAtomically } from '../base/files.ts'
import { serialQueue } from '../base/serial-queue.ts'
import { otherNodes } from '../blocks/lost-blocks.ts'
import type { Shell } from '../shell/shell.ts'

type AbsentNodesDeps = Pick<Shell, 'id' | 'home' | 'network' | 'claimer' | 'core' | 'refs' | 'log'>

const FILE = 'absent-nodes'
const VERSION = '1'

/** Empty if the file is missing or of another version, so that every absence counts as new. */
async function readAbsent(path: string): Promise<Set<PeerId>> {
  const [version, ...ids] = (await readIfExists(path))?.toString().split('\n') ?? []
  return new Set(version === VERSION ? (ids as PeerId[]) : [])
}

/** Returns the function to call after a healthy survey. It calls `onPossibleLoss` once per such event. */
export function watchAbsentNodes(
  shell: AbsentNodesDeps,
  onPossibleLoss: () => Promise<void>
): () => Promise<void> {
  const path = join(shell.home.path, FILE)
  const serial = serialQueue()
  let before: ReadonlySet<PeerId> | undefined
  const check = async (): Promise<void> => {
    const { replicas } = shell.network
    if (!shell.claimer.shared || replicas === 1) return // `forget` marks the loss of single copies
    const absent = new Set([...otherNodes(shell).offline, ...shell.home.forgotten.ids()])
    before ??= await readAbsent(path)
    if (before.size === absent.size && [...before].every((id) => absent.has(id))) return
    const lowest = lowestReplicas(replicas, await shell.refs.list())
    if (mayHaveLostBlocks(before, absent, lowest)) await onPossibleLoss()
    before = absent
    await writeAtomically(path, [VERSION, ...absent].join('\n')).catch((error: unknown) =>
      shell.log('warn', `could not save the list of absent nodes: ${asCairnError(error).message}`)
    )
  }
  return () => serial(check)
}

/**
 * Record of the nodes that were absent at the last healthy survey. Each block then had N copies elsewhere, so
 * it can only be lost once N further nodes are absent.
 */
import { join } from 'node:path'
import { asCairnError } from '../base/errors.ts'
import { readIfExists, writeAtomically } from '../base/files.ts'
import { serialQueue } from '../base/serial-queue.ts'
import { otherNodes } from '../blocks/lost-blocks.ts'
import type { Shell } from '../shell/shell.ts'

type AbsentNodesDeps = Pick<Shell, 'id' | 'home' | 'network' | 'claimer' | 'core' | 'log'>

const FILE = 'absent-nodes'

/** Returns the function to call after a healthy survey. It calls `onPossibleLoss` once per such event. */
export function watchAbsentNodes(
  shell: AbsentNodesDeps,
  onPossibleLoss: () => Promise<void>
): () => Promise<void> {
  const path = join(shell.home.path, FILE)
  const serial = serialQueue()
  const check = async (): Promise<void> => {
    const { replicas } = shell.network
    if (!shell.claimer.shared || replicas === 1) return // `forget` marks the loss of single copies
    const absent = [...new Set([...otherNodes(shell).offline, ...shell.home.forgotten.ids()])].sort()
    const before = (await readIfExists(path))?.toString() ?? ''
    if (before === absent.join('\n')) return
    if (absent.filter((id) => !before.includes(id)).length >= replicas) await onPossibleLoss()
    await writeAtomically(path, absent.join('\n')).catch((error: unknown) =>
      shell.log('warn', `could not save the list of absent nodes: ${asCairnError(error).message}`)
    )
  }
  return () => serial(check)
}

/**
 * The durable marker of a likely loss: a walk has found one, the operator has given up only copies, or a
 * lease may have expired. Claims are lost with their blocks, so updates through this node claim all blocks
 * again. The marker stays until a walk finds every block.
 */
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { CairnNode } from '../api/node.ts'
import { attempt } from '../base/errors.ts'
import { readIfExists, writeAtomically } from '../base/files.ts'
import { serialQueue } from '../base/serial-queue.ts'
import { listedNodes } from '../shell/node-list.ts'
import type { Shell } from '../shell/shell.ts'
import { offlineDisks } from './local-faults.ts'

const MARKER_FILE = 'possible-loss'

export interface LossMarker {
  /** Call before blocks that may have no other copy are given up. Durable when it resolves. */
  mark(): Promise<void>
  /** Call when a walk has found a loss. */
  confirm(): Promise<void>
  /** Identifies the mark. Undefined if there is none. */
  current(): Promise<number | undefined>
  /** Removes this mark, unless a later one has replaced it. */
  clear(mark: number | undefined): Promise<void>
  /** Like `current`, but a loss that was found counts for the rest of this run. */
  latestLoss(): Promise<number | undefined>
}

export function createLossMarker(shell: Pick<Shell, 'home' | 'losses' | 'log'>): LossMarker {
  const path = join(shell.home.path, MARKER_FILE)
  const serial = serialQueue()
  let marks = 0
  let hasFoundLoss = false
  /** Whether the file exists. Undefined until it is read. */
  let isMarked: boolean | undefined
  const current = async (): Promise<number | undefined> => {
    const exists = isMarked ?? (await readIfExists(path)) !== undefined
    isMarked ??= exists
    return isMarked ? marks : undefined
  }
  const write = (): Promise<void> => {
    marks++
    isMarked = true
    return serial(() => writeAtomically(path, ''))
  }
  return {
    current,
    mark() {
      shell.losses.record()
      return write()
    },
    async confirm() {
      hasFoundLoss = true
      if (isMarked !== true) await attempt(shell, `cannot save ${path}`, write)
    },
    async clear(mark) {
      if (mark !== marks) return
      isMarked = false
      await attempt(shell, `cannot remove ${path}`, () => serial(() => rm(path, { force: true })))
    },
    latestLoss: async () => (hasFoundLoss ? marks : await current())
  }
}

/** The commands that may give up only copies. */
export function withLossMarks(
  shell: Pick<Shell, 'core' | 'home' | 'nameOf' | 'network' | 'refs'>,
  { disks, forget }: Pick<CairnNode, 'disks' | 'forget'>,
  { mark }: LossMarker
): Pick<CairnNode, 'disks' | 'forget'> {
  const markingIf = async <T>(dropsCopies: boolean, change: () => Promise<T>): Promise<T> => {
    if (dropsCopies) await mark()
    return await change()
  }
  const hasSingleCopies = async (): Promise<boolean> =>
    shell.network.replicas === 1 ||
    listedNodes(shell).length === 1 ||
    (await shell.refs.list()).some(({ replicas }) => replicas === 1)
  const hasOfflineCopies = async (): Promise<boolean> =>
    offlineDisks(disks.list()).length > 0 && (await hasSingleCopies())
  return {
    disks: {
      list: disks.list,
      add: async (disk) => markingIf(await hasOfflineCopies(), () => disks.add(disk)),
      drain: async (path, options) => markingIf(await hasOfflineCopies(), () => disks.drain(path, options))
    },
    forget: (id) => markingIf(shell.network.replicas === 1, () => forget(id))
  }
}

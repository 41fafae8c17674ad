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
import { refPages } from '../shell/ref-pages.ts'
import type { Shell } from '../shell/shell.ts'
import { offlineDisks } from './local-faults.ts'

const MARKER_FILE = 'possible-loss'
/** Pages of refs that a command searches for one with a single copy. Beyond them it assumes that one has. */
const SEARCHED_PAGES_MAX = 100

export interface LossMarker {
  /** Call before blocks that may have no other copy are given up. Durable when it resolves. */
  set(): Promise<void>
  /** Call when a walk has found a loss. */
  confirm(): Promise<void>
  /** Identifies the marker. Undefined if there is none. */
  current(): Promise<number | undefined>
  /** Removes this marker, unless a later one has replaced it. */
  clear(seen: number | undefined): Promise<void>
  /** Like `current`, but a loss that was found counts for the rest of this run. */
  latestLoss(): Promise<number | undefined>
}

export function createLossMarker(shell: Pick<Shell, 'home' | 'losses' | 'log'>): LossMarker {
  const path = join(shell.home.path, MARKER_FILE)
  const serial = serialQueue()
  let version = 0
  let hasFoundLoss = false
  /** Whether the file exists. Undefined until it is read. */
  let isSet: boolean | undefined
  const current = async (): Promise<number | undefined> => {
    const exists = isSet ?? (await readIfExists(path)) !== undefined
    isSet ??= exists
    return isSet ? version : undefined
  }
  const write = (): Promise<void> => {
    version++
    isSet = true
    return serial(() => writeAtomically(path, ''))
  }
  return {
    current,
    set() {
      shell.losses.record()
      return write()
    },
    async confirm() {
      hasFoundLoss = true
      if (isSet !== true) await attempt(shell, `cannot save ${path}`, write)
    },
    async clear(seen) {
      if (seen !== version) return
      isSet = false
      await attempt(shell, `cannot remove ${path}`, () => serial(() => rm(path, { force: true })))
    },
    latestLoss: async () => (hasFoundLoss ? version : await current())
  }
}

/** The commands that may give up only copies. */
export function withLossMarker(
  shell: Pick<Shell, 'core' | 'home' | 'nameOf' | 'network' | 'refs'>,
  { disks, forget }: Pick<CairnNode, 'disks' | 'forget'>,
  { set }: LossMarker
): Pick<CairnNode, 'disks' | 'forget'> {
  const settingIf = async <T>(dropsCopies: boolean, change: () => Promise<T>): Promise<T> => {
    if (dropsCopies) await set()
    return await change()
  }
  const hasSingleCopies = async (): Promise<boolean> => {
    if (shell.network.replicas === 1 || listedNodes(shell).length === 1) return true
    let pages = 0
    for await (const refs of refPages(shell.refs))
      if (++pages > SEARCHED_PAGES_MAX || refs.some(({ replicas }) => replicas === 1)) return true
    return false
  }
  const hasOfflineCopies = async (): Promise<boolean> =>
    offlineDisks(disks.list()).length > 0 && (await hasSingleCopies())
  return {
    disks: {
      list: disks.list,
      add: async (disk) => settingIf(await hasOfflineCopies(), () => disks.add(disk)),
      drain: async (path, options) => settingIf(await hasOfflineCopies(), () => disks.drain(path, options))
    },
    forget: (id) => settingIf(shell.network.replicas === 1, () => forget(id))
  }
}

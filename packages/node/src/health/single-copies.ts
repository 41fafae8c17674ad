/** The node's side of `loss-check.ts`: the roots that it walks, and the commands that give up only copies. */
import { DAMAGE_ACCEPTED, DAMAGED_MARK, isClaimGroupName, isTrashName, PIN_MARK } from '@cairn/core'
import type { NodeDisks } from '../api/disks.ts'
import type { CairnNode } from '../api/node.ts'
import type { RefRecordView } from '../api/refs.ts'
import type { Shell } from '../shell/shell.ts'
import { forgetNode, listedNodes } from './forget.ts'
import { createLossCheck, type LossCheck } from './loss-check.ts'
import { titleOf } from './name-status.ts'
import { countLost, type StatusDeps } from './status.ts'

type SingleCopiesDeps = StatusDeps

export function lossCheckOf(shell: SingleCopiesDeps, listRefs: () => Promise<RefRecordView[]>): LossCheck {
  return createLossCheck({
    home: shell.home.path,
    hasLeases: shell.network.genesis !== undefined,
    roots: async () =>
      (await listRefs()).flatMap(({ name, root, metadata }) => {
        const isInternal = isTrashName(name) || isClaimGroupName(name)
        if (root === undefined || isInternal || metadata[DAMAGED_MARK] === DAMAGE_ACCEPTED) return []
        return [{ title: (PIN_MARK in metadata && metadata.title) || titleOf(name), root }]
      }),
    countLost: (root) => countLost(shell, root)
  })
}

export function withLossMarks(
  shell: Parameters<typeof forgetNode>[0] & Pick<Shell, 'network'>,
  disks: NodeDisks,
  { mark }: LossCheck
): Pick<CairnNode, 'disks' | 'forget'> {
  const markingIf = async <T>(dropsCopies: boolean, change: () => Promise<T>): Promise<T> => {
    if (dropsCopies) await mark()
    return await change()
  }
  const hasOfflineCopies = (): boolean =>
    (shell.network.replicas === 1 || listedNodes(shell).length === 1) &&
    disks.list().some(({ state }) => state === 'missing' || state === 'failed')
  return {
    disks: {
      list: disks.list,
      add: (disk) => markingIf(hasOfflineCopies(), () => disks.add(disk)),
      drain: (path, options) => markingIf(hasOfflineCopies(), () => disks.drain(path, options))
    },
    forget: (id) => markingIf(shell.network.replicas === 1, () => forgetNode(shell, id))
  }
}

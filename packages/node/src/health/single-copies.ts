/** The node's side of `loss-check.ts`: the roots that it walks, and the commands that give up only copies. */
import {
  DAMAGE_ACCEPTED,
  DAMAGED_MARK,
  isClaimGroupName,
  isTrashName,
  lowestReplicas,
  PIN_MARK
} from '@cairn/core'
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
  shell: Parameters<typeof forgetNode>[0] & Pick<Shell, 'network' | 'refs'>,
  disks: NodeDisks,
  { mark }: LossCheck
): Pick<CairnNode, 'disks' | 'forget'> {
  const markingIf = async <T>(dropsCopies: boolean, change: () => Promise<T>): Promise<T> => {
    if (dropsCopies) await mark()
    return await change()
  }
  const hasOfflineCopies = async (): Promise<boolean> =>
    disks.list().some(({ state }) => state === 'missing' || state === 'failed') &&
    (listedNodes(shell).length === 1 || lowestReplicas(shell.network.replicas, await shell.refs.list()) === 1)
  return {
    disks: {
      list: disks.list,
      add: async (disk) => markingIf(await hasOfflineCopies(), () => disks.add(disk)),
      drain: async (path, options) => markingIf(await hasOfflineCopies(), () => disks.drain(path, options))
    },
    forget: (id) => markingIf(shell.network.replicas === 1, () => forgetNode(shell, id))
  }
}

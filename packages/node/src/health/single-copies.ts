/** The node's side of `loss-check.ts`: the roots that it walks, and the commands that give up only copies. */
import { isClaimGroupName, isTrashName } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { NodeDisks } from '../api/disks.ts'
import type { CairnNode } from '../api/node.ts'
import type { Shell } from '../shell/shell.ts'
import { forgetNode, listedNodes } from './forget.ts'
import { createLossCheck, type LossCheck } from './loss-check.ts'
import { titleOf } from './name-status.ts'
import { countLost } from './status.ts'

export function lossCheckOf(
  shell: Shell,
  pins: { list(): Promise<{ name?: string | undefined; root: CID }[]> }
): LossCheck {
  return createLossCheck({
    home: shell.home.path,
    async roots() {
      const owner = shell.network.open ? shell.id : undefined // strangers' names are not this node's concern
      const [refs, pinned] = await Promise.all([shell.refs.list(owner), pins.list()])
      return [
        ...refs.flatMap(({ name, root }) =>
          root === undefined || isTrashName(name) || isClaimGroupName(name)
            ? []
            : [{ title: titleOf(name), root }]
        ),
        ...pinned.map(({ name, root }) => ({ title: name ?? `${root}`, root }))
      ]
    },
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

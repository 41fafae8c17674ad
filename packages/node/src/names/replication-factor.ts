/** The network's default replication factor after a change: every node polls a ref of the network for it. */
import { COPIES_NAME } from '@cairn/core'
import type { Shell } from '../shell/shell.ts'

type ReplicationFactorDeps = Pick<Shell, 'home' | 'network' | 'claimer' | 'core' | 'refs' | 'during' | 'log'>

/** Polling interval, ms. Few networks ever change the value, and existing data is changed at once. */
const POLL_MS = 30_000
/** Polling interval per node of the network, ms, because all nodes ask the same voters. */
const POLL_MS_PER_NODE = 100

/** Polls until the returned function is called. */
export function followCopies(shell: ReplicationFactorDeps): () => void {
  if (!shell.claimer.shared) return () => {}
  let timer: NodeJS.Timeout | undefined
  let isStopped = false
  const later = (): void => {
    if (isStopped) return
    const everyMs = Math.max(POLL_MS, POLL_MS_PER_NODE * shell.core.holders.placement.size)
    // A failed read is retried in the next round.
    timer = setTimeout(() => void shell.during(check(shell)).then(later, later), everyMs)
    timer.unref()
  }
  later()
  return () => {
    isStopped = true
    clearTimeout(timer)
  }
}

async function check({ claimer, home, log, network, refs }: ReplicationFactorDeps): Promise<void> {
  const found = await refs.get({ owner: claimer.id, name: COPIES_NAME })
  if (found?.root === undefined || found.replicas === network.replicas) return
  await home.saveNetwork({ ...network, replicas: found.replicas })
  network.replicas = found.replicas
  log('info', `this network keeps ${found.replicas} copies of every block now`)
}

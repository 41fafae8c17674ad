/**
 * How many copies this network wants, once it was changed: a name of the network's own says so, and every
 * member reads it. Members of older versions go on with their number for what is put through them.
 */
import { COPIES_NAME } from '@cairn/core'
import type { Shell } from '../shell/shell.ts'

/** How often to look, ms. Few networks ever change the number, and what was put before is changed at once. */
const LOOK_MS = 30_000
/**
 * In a large network each member looks less often, because all of them ask the voters on that name. Ms for
 * each member.
 */
const LOOK_MS_A_MEMBER = 100

/** Looks now and then until it is stopped. */
export function followCopies(shell: Shell): () => void {
  if (!shell.claimer.shared) return () => {}
  let timer: NodeJS.Timeout | undefined
  let isOver = false
  const later = (): void => {
    if (isOver) return
    const everyMs = Math.max(LOOK_MS, LOOK_MS_A_MEMBER * shell.core.holders.placement.size)
    // Members that can't be asked now are asked in the next round.
    timer = setTimeout(() => void shell.during(look(shell)).then(later, later), everyMs)
    timer.unref()
  }
  later()
  return () => {
    isOver = true
    clearTimeout(timer)
  }
}

async function look({ claimer, home, log, network, refs }: Shell): Promise<void> {
  const found = await refs.get({ owner: claimer.id, name: COPIES_NAME })
  if (found?.root === undefined || found.replicas === network.replicas) return
  await home.saveNetwork({ ...network, replicas: found.replicas })
  network.replicas = found.replicas
  log('info', `this network keeps ${found.replicas} copies of every block now`)
}

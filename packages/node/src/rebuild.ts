/** Offline rebuild of a stopped node's store index from its segments. */
import type { Usage } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import { type RecoveryProgress, rebuildStore } from '@cairn/store'
import { openHome, readHome } from './home/home.ts'

export interface RebuildOptions {
  onProgress?: (progress: RecoveryProgress) => void
}

/** @throws CairnError NOT_FOUND if no node was started here, LOCKED while it runs, or a store error */
export async function rebuildHome(path: string, { onProgress }: RebuildOptions = {}): Promise<Usage> {
  if ((await readHome(path)) === undefined) {
    throw new CairnError('NOT_FOUND', `no node was ever started in ${path}`, {
      hint: 'give its data directory: --home DIR (for node K of a cluster: HOME/cluster/nK)'
    })
  }
  const home = await open(path)
  try {
    const settings = await home.settings()
    if (settings === undefined) {
      throw new CairnError('BAD_CONFIG', `${home.path} has no capacity setting`, {
        hint: 'start the node once: cairn start --capacity SIZE'
      })
    }
    const { capacity } = settings
    const progress = onProgress === undefined ? {} : { onProgress }
    return await rebuildStore({ directory: home.store, capacity, ...progress })
  } finally {
    await home.release()
  }
}

async function open(path: string): ReturnType<typeof openHome> {
  try {
    return await openHome(path)
  } catch (cause) {
    if (!CairnError.is(cause, 'LOCKED')) throw cause
    throw new CairnError('LOCKED', cause.message, { cause, hint: 'stop that node first: cairn stop' })
  }
}

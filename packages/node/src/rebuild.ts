/** Offline rebuild of a stopped node's indexes from their segments. */
import type { Usage } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import { openDisks, type RecoveryProgress } from '@cairn/store'
import { layoutFile } from './home/disks.ts'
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
    const progress = onProgress === undefined ? {} : { onProgress }
    const ignore = (): void => undefined // a stopped node has no log, and the list below has every fault
    const disks = await openDisks({
      ...(await layoutFile(home)),
      capacity: { bytes: settings.capacity, isConfigured: false },
      store: { rebuild: true, ...progress },
      onChange: ignore,
      onNote: ignore,
      onError: ignore
    })
    const usage = disks.store.usage()
    const offline = disks.list().find(({ state }) => state === 'missing' || state === 'failed')
    await disks.store.close()
    if (offline === undefined) return usage
    throw new CairnError('DISK_FAILED', `not every index was rebuilt: ${offline.problem}`)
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

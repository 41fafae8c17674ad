/** Opening all disks of a node as one store. */
import type { Disks } from './disks/disks.ts'
import { type StartupOptions, startDisks } from './disks/startup.ts'
import { type OpenOptions, openStore } from './open.ts'

export interface DisksOptions extends Omit<StartupOptions, 'open'> {
  store?: Omit<OpenOptions, 'directory' | 'capacity' | 'index' | 'onError' | 'onGone' | 'watchdog'>
  /** Called when a store was a copy or a restored backup. It has been given an id of its own. */
  onCopied?: () => void
}

/** @throws CairnError BAD_CONFIG, LOCKED, NEWER_VERSION; any store error of a node with one plain store */
export function openDisks({ store: shared, onCopied, ...options }: DisksOptions): Promise<Disks> {
  const { onError } = options
  return startDisks({
    ...options,
    async open(own) {
      const store = await openStore({ ...shared, ...own, onError })
      try {
        if (store.copied) await store.adopt().then(onCopied)
      } catch (cause) {
        await store.close().catch(() => undefined) // the first error is the one to report
        throw cause
      }
      return store
    }
  })
}

/** The public `Upload` interface: a client's upload, which spans several requests. */
import { keyOf } from '@cairn/blocks'
import { isUnreadable } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { Pin, Upload } from './api/node.ts'
import { claimExistingBlocks } from './blocks/claim-existing.ts'
import { type ProtectionDeps, protectionOf } from './blocks/protection.ts'
import type { Pins } from './names/pins.ts'
import type { Shell } from './shell/shell.ts'

type UploadDeps = ProtectionDeps &
  Pick<Shell, 'id' | 'network' | 'claimer' | 'reads' | 'sleepers' | 'events' | 'losses' | 'usable'>

/** A root that no node has must never be pinned. @throws CairnError NO_PROVIDER, BLOCK_CORRUPT */
async function checkStored({ reads, sleepers }: UploadDeps, root: CID): Promise<void> {
  try {
    await reads.uncached.get(root)
  } catch (error) {
    if (!isUnreadable(error)) throw error
    const copies = (await sleepers.sleepingCopies([keyOf(root)])).get(keyOf(root))
    if (copies === undefined || copies.claimedAsleep.length === 0) throw error
  }
}

export function uploadOf(shell: UploadDeps, pins: Pins, id: string): Upload {
  const { claimFor, put, end } = protectionOf(shell).clientUpload(id)
  shell.losses.watchUpload(id)
  return {
    id,
    claimFor,
    put: (blocks, options = {}) => put(blocks, options),
    keep: (cids, options) => claimExistingBlocks(shell, id, { cids, options }, put),
    async finish(root, details) {
      await checkStored(shell, root)
      const replicas = details.replicas ?? shell.network.replicas
      const { name, bytes, blocks, digests } = details
      if (digests !== undefined) await checkStored(shell, digests)
      const attributes = {
        owner: shell.claimer.id,
        root,
        upload: id,
        name,
        replicas,
        blocks,
        bytes,
        createdMs: Date.now(),
        lifetimeMs: 0
      }
      // Tracked, because fsck must wait while the claims pass from the upload's journal to the pin.
      const pin: Pin = await shell.during(pins.add({ ...attributes, ...(digests && { digests }) }))
      shell.losses.endUpload(id)
      shell.events.emit({ type: 'pin', root, removed: false, atMs: Date.now() })
      return pin
    },
    end: () => end().finally(() => shell.losses.endUpload(id))
  }
}

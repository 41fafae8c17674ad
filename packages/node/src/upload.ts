/** The public `Upload` interface: a client's upload, which spans several requests. */
import type { Pin, Upload } from './api/node.ts'
import { type ClaimExistingDeps, claimExistingBlocks } from './blocks/claim-existing.ts'
import { endUpload, type FilesDeps } from './files/files.ts'
import type { Pins } from './names/pins.ts'
import type { Shell } from './shell/shell.ts'

type UploadDeps = ClaimExistingDeps & FilesDeps & Pick<Shell, 'events'>

export function uploadOf(shell: UploadDeps, pins: Pins, id: string): Upload {
  const uploads = shell.refs.uploads.clients
  return {
    id,
    claimFor: (name, options = {}) => uploads.begin(id, name, options),
    put: (blocks, options = {}) =>
      uploads.putOf(id)?.(blocks, options) ?? shell.uploads.put(id, blocks, options),
    keep: (cids, options) => claimExistingBlocks(shell, id, { cids, options }, uploads.putOf(id)),
    async finish(root, details) {
      await shell.reads.get(root) // never pin a root that no node has
      const replicas = details.replicas ?? shell.network.replicas
      const { name, bytes, blocks, digests } = details
      if (digests !== undefined) await shell.reads.get(digests)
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
      shell.events.emit({ type: 'pin', root, removed: false, atMs: Date.now() })
      return pin
    },
    end: async () => void (await Promise.all([uploads.end(id), endUpload(shell, id)]))
  }
}

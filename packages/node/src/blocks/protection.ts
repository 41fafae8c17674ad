/**
 * Protection of blocks from garbage collection while no ref retains them: before a commit, and during a read.
 * There are two means. A claim is stored with each replica, and journalled so that it can be ended. A hold is
 * in this node's memory (`download-holds.ts`). Callers say what they need, and this file chooses the means.
 */
import { randomBytes } from 'node:crypto'
import type { CID } from 'multiformats/cid'
import type { UploadTarget } from '../api/files.ts'
import type { Upload } from '../api/node.ts'
import { isAmongFriends } from '../home/network.ts'
import { background } from '../shell/background.ts'
import type { OpenUpload } from '../shell/direct-uploads.ts'
import type { Shell } from '../shell/shell.ts'
import { holdDownload } from './download-holds.ts'
import { uploadIdleMsOf } from './uploads.ts'

export type ProtectionDeps = Pick<
  Shell,
  'core' | 'network' | 'store' | 'uploads' | 'claims' | 'during' | 'log'
>

const UPLOAD_ID_BYTES = 16

export interface Protection {
  /** Protects blocks until the upload ends. With a target they get its claims, and its commit makes none. */
  openUpload(target?: UploadTarget): OpenUpload
  /** The same for an upload that spans several requests of a client, and survives a restart. */
  clientUpload(id: string): Pick<OpenUpload, 'put'> & Pick<Upload, 'claimFor' | 'end'>
  /** Protects all blocks below a root until the returned function is called. */
  hold(root: CID): () => void
  /** Ends the claims of finished and abandoned uploads. */
  releaseFinished(): Promise<void>
}

export function protectionOf(shell: ProtectionDeps): Protection {
  const withOwnClaims = (id: string): OpenUpload => ({
    put: (blocks, options) => shell.uploads.put(id, blocks, options),
    async end() {
      await shell.uploads.finish(id)
      background(shell, shell.uploads.releaseFinished())
    }
  })
  return {
    openUpload: (target) =>
      target === undefined
        ? withOwnClaims(randomBytes(UPLOAD_ID_BYTES).toString('hex'))
        : shell.claims.uploads.open(target),
    clientUpload(id) {
      const [own, direct] = [withOwnClaims(id), shell.claims.uploads.clients]
      return {
        claimFor: (name, options = {}) => direct.begin(id, name, options),
        put: (blocks, options) => (direct.putOf(id) ?? own.put)(blocks, options),
        end: async () => void (await Promise.all([direct.end(id), own.end(false)]))
      }
    },
    hold: (root) => holdDownload(shell, root),
    async releaseFinished() {
      background(shell, shell.claims.uploads.releaseAbandoned())
      // Among friends any upload may be a backup. Its blocks count against its owner's quota alone.
      const skipsTimeOff = isAmongFriends(shell.network)
      for (const id of await shell.uploads.abandon(uploadIdleMsOf(shell), { skipsTimeOff }))
        shell.log('warn', `deleting the blocks of a put that never finished (upload ${id})`)
      await shell.uploads.releaseFinished()
    }
  }
}

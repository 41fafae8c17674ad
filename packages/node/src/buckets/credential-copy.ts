/**
 * Local copy of the blocks of the S3 keys and tokens. A ref has more voters than its blocks have replicas, so
 * a loss of nodes could leave the buckets but take the keys that open them. Every node that stores the ref
 * therefore copies its tree into files, from which a recovery stores the lost blocks again.
 */
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { type Block, cidOf, dagBlocks, keyOf } from '@cairn/blocks'
import { CairnError, claimsToMake, isUnreadable, KEYS_BUCKET, readRef } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { asCairnError } from '../base/errors.ts'
import { makeDirectory, readdirIfExists, readIfExists, writeAtomically } from '../base/files.ts'
import { runPeriodically } from '../base/periodic.ts'
import { NOTHING } from '../blocks/dag.ts'
import { batchWriter, type TreeClaimsDeps } from '../claims/tree-claims.ts'
import { nameClaimer } from '../claims/trees.ts'
import { namesOf } from '../shell/peer-names.ts'
import { NO_CONTENT, type QueryDeps, queryNodes, serveQuery } from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'

export type CredentialCopyDeps = TreeClaimsDeps & QueryDeps & Pick<Shell, 'home' | 'refs'>

const FOLDER = 'credential-blocks'
/** Interval between checks for a new root, ms. */
const CHECK_MS = 2_000
/** The time allows for reading the blocks of the most credentials that a network can have. */
const RESTORE = { subject: 'restore-credentials', request: NO_CONTENT, response: NO_CONTENT, workMs: 60_000 }

const keysRef = ({ claimer }: CredentialCopyDeps) => ({ owner: claimer.id, name: KEYS_BUCKET })

/** Returns the function that stops the copying. */
export function startCredentialCopy(shell: CredentialCopyDeps): () => void {
  if (!shell.claimer.shared) return () => {}
  serveQuery(shell, RESTORE, () => restoreFromCopy(shell).then(() => ({})))
  let copied: CID | undefined
  const check = async (): Promise<void> => {
    const { root, replicas = 0 } = shell.refs.local(keysRef(shell)) ?? {}
    const isOnEveryNode = (shell.core.refs.roster?.nodes.size ?? 0) <= replicas
    if (root === undefined || root.equals(copied) || (isOnEveryNode && copied === undefined)) return
    shell.usable()
    await shell.during(copyTree(shell, root))
    copied = root
  }
  return runPeriodically(CHECK_MS, check, (error) =>
    shell.log('warn', `could not copy the S3 keys and tokens to this node: ${asCairnError(error).message}`)
  )
}

/** Undefined also for a damaged file. */
async function readCopy({ home }: CredentialCopyDeps, cid: CID): Promise<Uint8Array | undefined> {
  const bytes = await readIfExists(join(home.path, FOLDER, keyOf(cid)))
  return bytes && keyOf(cidOf(bytes)) === keyOf(cid) ? bytes : undefined
}

async function copyTree(shell: CredentialCopyDeps, root: CID): Promise<void> {
  const folder = join(shell.home.path, FOLDER)
  await makeDirectory(folder)
  const obsolete = new Set(await readdirIfExists(folder))
  const fetch = async (cid: CID): Promise<Uint8Array> => {
    const bytes = new Uint8Array(await shell.reads.get(cid))
    await writeAtomically(join(folder, keyOf(cid)), bytes)
    return bytes
  }
  for await (const { cid } of dagBlocks(
    root,
    async (one) => (await readCopy(shell, one)) ?? (await fetch(one))
  ))
    obsolete.delete(keyOf(cid))
  for (const name of obsolete) await rm(join(folder, name), { force: true })
}

/** Has every node store the lost blocks that it has copied. @throws CairnError UNREACHABLE */
export async function restoreCredentials(shell: CredentialCopyDeps): Promise<void> {
  if (await restoreFromCopy(shell)) return
  const { silent } = await queryNodes(shell, RESTORE, {})
  if (silent.length === 0) return
  const message = `the S3 keys and tokens were not restored: no answer from ${namesOf(shell, silent)}`
  throw new CairnError('UNREACHABLE', message, { hint: 'run the command again' })
}

/** Only the current tree is restored, so no revoked key returns. Returns whether that tree is complete. */
async function restoreFromCopy(shell: CredentialCopyDeps): Promise<boolean> {
  const ref = await shell.refs.get(keysRef(shell), { latest: true })
  if (ref?.root === undefined) return true
  const restored: Block[] = []
  let isComplete = true
  const get = (cid: CID) =>
    shell.reads.get(cid).catch(async (error: unknown) => {
      if (!isUnreadable(error)) throw error
      const bytes = await readCopy(shell, cid)
      if (bytes === undefined) isComplete = false
      else restored.push({ cid, bytes })
      return bytes ?? NOTHING
    })
  for await (const _ of dagBlocks(ref.root, get)) shell.usable()
  const record = readRef(ref.record, shell.network.id, shell.crypto)
  const claims = claimsToMake(nameClaimer(shell), record, undefined, [])
  if (claims !== undefined) await batchWriter(shell, claims, { reserve: true })(restored)
  return isComplete
}

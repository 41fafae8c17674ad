/**
 * The store's identity file: format version, random id, the nonce that marks its records, an open counter,
 * and the file's own inode. A copy or a restored backup has a different inode and is detected. A block-level
 * image of the file system is not; only other nodes can detect that.
 */
import { randomBytes } from 'node:crypto'
import type { BigIntStats } from 'node:fs'
import { open, stat, statfs } from 'node:fs/promises'
import { join } from 'node:path'
import { renameWithRetry, syncDirectory } from '@cairn/blocks/node'
import { CairnError } from '@cairn/core'
import { isErrno, storeError } from './disk-errors.ts'
import { IDENTITY_NAME, NONCE_BYTES } from './format.ts'

/** The newest format that this version reads and writes. */
export const FORMAT = 2
/** A store is usable by software of this format until it gets a group that needs a newer one. */
const FORMAT_OLDEST = 1

const ID_BYTES = 16

/**
 * File systems without stable inode numbers, by Linux f_type: FAT, exFAT and FUSE. Copies cannot be detected
 * there.
 */
const UNSTABLE_INODE_FILESYSTEMS = [0x4d44, 0x2011bab0, 0x65735546]

export interface Identity {
  format: number
  /** Cairn must know at least this format to open the store. */
  oldest: number
  /** 16 bytes, hex. Public. */
  id: string
  /** 16 bytes, hex. Secret: with it, a crafted block could pass for a record. */
  nonce: string
  /** Incremented at each open. */
  openings: number
  inode: string
}

export interface OpenedIdentity {
  identity: Identity
  /** The directory was empty, or had segments but no identity. */
  created: boolean
  /** The directory is a copy of another, or was restored from a backup. */
  copied: boolean
}

/** Whether the file system has stable inode numbers. */
async function hasStableInodes(directory: string): Promise<boolean> {
  return !UNSTABLE_INODE_FILESYSTEMS.includes((await statfs(directory)).type)
}

/**
 * Reads the identity and increments its open counter, or creates one. A lost or corrupt identity is recreated
 * with the nonce of the existing segments. Without stable inode numbers and birth times every open takes a
 * new id, so that a copy and its original never reuse a number.
 * @throws CairnError NEWER_VERSION
 */
export async function identify(
  directory: string,
  segmentNonce: Buffer | undefined,
  isNumbered = hasStableInodes
): Promise<OpenedIdentity> {
  const stored = await readIdentity(directory, segmentNonce !== undefined)
  if (stored === undefined) {
    const id = randomBytes(ID_BYTES).toString('hex')
    const nonce = (segmentNonce ?? randomBytes(NONCE_BYTES)).toString('hex')
    const oldest = segmentNonce === undefined ? FORMAT_OLDEST : FORMAT // the segments may need it
    const fresh = { format: FORMAT, oldest, id, nonce, openings: 1, inode: '' }
    return { identity: await writeIdentity(directory, fresh), created: true, copied: false }
  }
  const { identity, inode } = stored
  const next = { ...identity, format: Math.max(identity.format, FORMAT), openings: identity.openings + 1 }
  // A bare number may belong to a restored file that has reused it.
  if (identity.inode === numberOf(inode) || !(await isNumbered(directory))) {
    return { identity: await adopt(directory, next), created: false, copied: false }
  }
  const copied = identity.inode !== inode
  return { identity: await writeIdentity(directory, next, copied), created: false, copied }
}

/**
 * Gives a copied directory its own identity. The id changes because numbers derived from the id and the open
 * counter must never be reused, whatever the original does later.
 */
export async function adopt(directory: string, identity: Identity): Promise<Identity> {
  return writeIdentity(directory, { ...identity, id: randomBytes(ID_BYTES).toString('hex') })
}

async function readIdentity(
  directory: string,
  replaceable: boolean
): Promise<{ identity: Identity; inode: string } | undefined> {
  try {
    const file = await open(join(directory, IDENTITY_NAME), 'r')
    try {
      const inode = inodeOf(await file.stat({ bigint: true }))
      return { identity: parse(await file.readFile('utf8'), directory), inode }
    } finally {
      await file.close()
    }
  } catch (cause) {
    if (isErrno(cause, 'ENOENT')) return undefined
    if (replaceable && CairnError.is(cause, 'STORE_DAMAGED')) return undefined
    throw storeError(cause, `cannot read ${IDENTITY_NAME}`)
  }
}

/** The inode number plus the birth time, if available, because inode numbers are reused. */
const inodeOf = ({ ino, birthtimeNs }: BigIntStats): string => `${ino}.${birthtimeNs}`

const numberOf = (inode: string): string => inode.replace(/\..*/, '')

function parse(text: string, directory: string): Identity {
  let identity: Identity
  try {
    identity = JSON.parse(text) as Identity
  } catch (cause) {
    throw new CairnError('STORE_DAMAGED', `${join(directory, IDENTITY_NAME)} is not readable`, {
      cause,
      hint: 'run `cairn store rebuild`'
    })
  }
  if (identity.oldest > FORMAT) {
    throw new CairnError('NEWER_VERSION', `the store in ${directory} was written by a newer Cairn`, {
      hint: 'run the version of Cairn that wrote it, or a later one'
    })
  }
  return identity
}

/**
 * Replaces the file atomically and durably. A copy keeps the old inode value, so it stays marked as a copy.
 */
export async function writeIdentity(
  directory: string,
  identity: Identity,
  copied = false
): Promise<Identity> {
  try {
    if (copied) return await replaceIdentity(directory, () => identity)
    const written = await replaceIdentity(directory, (inode) => ({ ...identity, inode }))
    if (written.inode === inodeOf(await stat(join(directory, IDENTITY_NAME), { bigint: true })))
      return written
    // The birth time has changed: without `statx` it is the ctime, and NTFS gives a renamed file that of the
    // file it replaces. Only the number can be recorded.
    return await replaceIdentity(directory, (inode) => ({ ...identity, inode: numberOf(inode) }))
  } catch (cause) {
    throw storeError(cause, `cannot write ${IDENTITY_NAME}`)
  }
}

/** @param contentFor gets the inode of the new file */
async function replaceIdentity(
  directory: string,
  contentFor: (inode: string) => Identity
): Promise<Identity> {
  const part = join(directory, `${IDENTITY_NAME}.part`)
  const file = await open(part, 'w', 0o600)
  let written: Identity
  try {
    written = contentFor(inodeOf(await file.stat({ bigint: true })))
    await file.writeFile(`${JSON.stringify(written, undefined, 2)}\n`)
    await file.sync()
  } finally {
    await file.close()
  }
  await renameWithRetry(part, join(directory, IDENTITY_NAME))
  await syncDirectory(directory)
  return written
}

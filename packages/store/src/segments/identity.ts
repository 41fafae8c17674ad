/**
 * The identity of a store's directory: its format, a random id, a nonce that marks this store's records, how
 * often it was opened, and the inode that this file had when it was written. A copy or a restored backup has
 * another inode, and so is noticed. A byte-for-byte image of the whole file system is not. Only other members
 * can notice that.
 */
import { randomBytes } from 'node:crypto'
import { type FileHandle, open, rename, statfs } from 'node:fs/promises'
import { join } from 'node:path'
import { CairnError } from '@cairn/core'
import { isErrno, storeError } from './disk-errors.ts'
import { IDENTITY_NAME, NONCE_BYTES } from './format.ts'
import { syncDirectory } from './sync-directory.ts'

/** The format that this version writes. */
export const FORMAT = 1
/** The oldest format whose software can read and write what this version writes. */
const FORMAT_OLDEST = 1

const ID_BYTES = 16

/**
 * File systems that give files new numbers with each mount, by Linux's f_type (statfs): FAT, exFAT and those
 * that a program serves (FUSE). A copy can't be told from the original there.
 */
const NUMBERED_ANEW = [0x4d44, 0x2011bab0, 0x65735546]

export interface Identity {
  format: number
  /** Cairn must know at least this format to open the store. */
  oldest: number
  /** 16 bytes, hex. Public. */
  id: string
  /** 16 bytes, hex. It must not leave the directory: with it, a stranger's block could pass for a record. */
  nonce: string
  /** Grows with each opening. */
  openings: number
  inode: string
}

export interface Known {
  identity: Identity
  /** The directory was empty, or had segments but no identity. */
  created: boolean
  /** The directory is a copy of another, or was restored from a backup. */
  copied: boolean
}

/** Whether a file keeps its number as long as it exists. */
async function keepsNumbers(directory: string): Promise<boolean> {
  return !NUMBERED_ANEW.includes((await statfs(directory)).type)
}

/**
 * Reads the identity and counts the opening, or makes a new identity. If it is lost or damaged and there are
 * segments, the new one has their nonce. Where a copy can't be told by its inode's number, each opening takes
 * a new id, so that no number is used twice whichever is opened.
 * @throws CairnError NEWER_VERSION
 */
export async function identify(
  directory: string,
  segmentNonce: Buffer | undefined,
  isNumbered = keepsNumbers
): Promise<Known> {
  const kept = await readIdentity(directory, segmentNonce !== undefined)
  if (kept === undefined) {
    const id = randomBytes(ID_BYTES).toString('hex')
    const nonce = (segmentNonce ?? randomBytes(NONCE_BYTES)).toString('hex')
    const fresh = { format: FORMAT, oldest: FORMAT_OLDEST, id, nonce, openings: 1, inode: '' }
    return { identity: await writeIdentity(directory, fresh), created: true, copied: false }
  }
  const { identity, inode } = kept
  const next = { ...identity, format: Math.max(identity.format, FORMAT), openings: identity.openings + 1 }
  if (!(await isNumbered(directory))) {
    return { identity: await adopt(directory, next), created: false, copied: false }
  }
  const copied = identity.inode !== inode
  return { identity: await writeIdentity(directory, next, copied), created: false, copied }
}

/**
 * Makes a copied directory a store of its own, so that it is not noticed again. It gets another id, because
 * numbers that depend on the id and the opening must not be used twice, whatever the original goes on to do.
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
      const inode = await inodeOf(file)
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

/** The inode's number, and its age if the file system tells: numbers of removed files are used again. */
async function inodeOf(file: FileHandle): Promise<string> {
  const { ino, birthtimeNs } = await file.stat({ bigint: true })
  return `${ino}.${birthtimeNs}`
}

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

/** Writes a new file and renames it, with syncs. A copy keeps the inode that shows that it is one. */
async function writeIdentity(directory: string, identity: Identity, copied = false): Promise<Identity> {
  const part = join(directory, `${IDENTITY_NAME}.part`)
  try {
    const file = await open(part, 'w', 0o600)
    let written: Identity
    try {
      written = copied ? identity : { ...identity, inode: await inodeOf(file) }
      await file.writeFile(`${JSON.stringify(written, undefined, 2)}\n`)
      await file.sync()
    } finally {
      await file.close()
    }
    await rename(part, join(directory, IDENTITY_NAME))
    await syncDirectory(directory)
    return written
  } catch (cause) {
    throw storeError(cause, `cannot write ${IDENTITY_NAME}`)
  }
}

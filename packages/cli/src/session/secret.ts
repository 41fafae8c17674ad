/**
 * The user's encryption key, created on first use in `HOME/keys/secret` (mode 0600). Encrypted data cannot be
 * read without it.
 */
import { hash, randomBytes } from 'node:crypto'
import { readFile, rename, rm, writeFile } from 'node:fs/promises'
import { basename, dirname, join, resolve } from 'node:path'
import { SECRET_BYTES } from '@cairn/blocks'
import { ifExists, syncDirectory } from '@cairn/blocks/node'
import { CairnError, equalBytes } from '@cairn/core'
import { CLUSTER_FOLDER } from './home.ts'
import { createKeyFile, makeKeysFolder } from './keys.ts'

const secretFile = (home: string): string => join(home, 'keys', 'secret')
/** An empty file that exists from the creation of the key until the user has seen its phrase. */
const unseenFile = (home: string): string => join(home, 'keys', 'phrase-unseen')
/** The hash of the key whose phrase the user has seen or typed. An older key has neither file. */
const confirmedFile = (home: string): string => join(home, 'keys', 'phrase-confirmed')

/** Undefined if there is no key yet. @throws CairnError BAD_CONFIG */
export async function readSecret(home: string): Promise<Uint8Array | undefined> {
  const path = secretFile(home)
  const text = await ifExists(readFile(path, 'utf8'))
  if (text === undefined) return undefined
  const secret = /^[0-9a-f]*$/.test(text.trim()) ? new Uint8Array(Buffer.from(text.trim(), 'hex')) : undefined
  if (secret?.length === SECRET_BYTES) return secret
  throw new CairnError('BAD_CONFIG', `${path} is damaged`, {
    hint: 'move it away, and restore it from the recovery phrase: cairn key recover'
  })
}

/**
 * Returns a live lookup of a node's encryption keys. A node of `cairn cluster` also uses the key of the
 * cluster's data directory, where the CLI creates it.
 */
export function secretsOf(home: string): () => Promise<Uint8Array[]> {
  const above = dirname(resolve(home))
  const homes =
    basename(above) === CLUSTER_FOLDER && /^n\d+$/.test(basename(home)) ? [home, dirname(above)] : [home]
  return async () => (await Promise.all(homes.map(readSecret))).filter((secret) => secret !== undefined)
}

/**
 * Never overwrites another key, because its data would become unreadable.
 * @throws CairnError FILE_EXISTS
 */
export async function writeSecret(home: string, secret: Uint8Array): Promise<void> {
  const path = secretFile(home)
  await makeKeysFolder(home)
  try {
    await createKeyFile(path, `${Buffer.from(secret).toString('hex')}\n`)
    // The file, and the folder if it is new, survive a power cut only once their parents are synced.
    for (const folder of [dirname(path), home]) await syncDirectory(folder)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error
    const existing = await readSecret(home)
    if (existing !== undefined && equalBytes(existing, secret)) return
    throw new CairnError('FILE_EXISTS', 'this data directory already has a different encryption key', {
      hint:
        'to use both keys, give this one its own directory: --home DIR --node URL\n' +
        `or write down the existing phrase (cairn key phrase), then move ${path} away`
    })
  }
}

/**
 * Only for a key that seems unused. Machines that are offline may still hold its data, so it is not deleted.
 * @returns the file that now has the earlier key
 */
export async function exchangeSecret(home: string, secret: Uint8Array): Promise<string> {
  const path = secretFile(home)
  const earlier = await readFile(path)
  const [copy, next] = [`${path}.unused-${hash('sha256', earlier).slice(0, 8)}`, `${path}.new`]
  await writeFile(copy, earlier, { mode: 0o600, flush: true })
  await writeFile(next, `${Buffer.from(secret).toString('hex')}\n`, { mode: 0o600, flush: true })
  await syncDirectory(dirname(path))
  await rename(next, path)
  await syncDirectory(dirname(path))
  return copy
}

export const newSecret = (): Uint8Array => new Uint8Array(randomBytes(SECRET_BYTES))

/** Only for a key that has never been used. */
export const removeSecret = (home: string): Promise<void> => rm(secretFile(home), { force: true })

/** The latest call of `ownSecret`. Concurrent requests of one process must not create a key each. */
let lastCall: Promise<unknown> = Promise.resolve()

/** The encryption key, created if there is none. */
export function ownSecret(home: string): Promise<{ secret: Uint8Array; isNew: boolean }> {
  const call = lastCall.then(() => readOrCreateSecret(home))
  lastCall = Promise.allSettled([call])
  return call
}

async function readOrCreateSecret(home: string): ReturnType<typeof ownSecret> {
  const existing = await readSecret(home)
  if (existing !== undefined) return { secret: existing, isNew: false }
  const secret = newSecret()
  await writeSecret(home, secret)
  await writeFile(unseenFile(home), '', { mode: 0o600 })
  return { secret, isNew: true }
}

export async function isPhraseUnseen(home: string): Promise<boolean> {
  return (await ifExists(readFile(unseenFile(home)))) !== undefined
}

/** Whether somebody is known to have the phrase. Only then may Cairn encrypt without being asked to. */
export async function isPhraseConfirmed(home: string): Promise<boolean> {
  const secret = await readSecret(home)
  const confirmed = await ifExists(readFile(confirmedFile(home), 'utf8'))
  return secret !== undefined && confirmed === hash('sha256', secret)
}

export async function recordPhraseSeen(home: string): Promise<void> {
  const secret = await readSecret(home)
  if (secret !== undefined && !(await isPhraseConfirmed(home)))
    await writeFile(confirmedFile(home), hash('sha256', secret), { mode: 0o600, flush: true })
  await rm(unseenFile(home), { force: true })
}

/** Resolves with whether the key is new. */
export async function createSecret(home: string): Promise<boolean> {
  return (await ownSecret(home)).isNew
}

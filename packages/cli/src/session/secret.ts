/**
 * The secret of whoever owns this home: what is encrypted is read with it alone. One small file,
 * `HOME/keys/secret`, mode 0600, made when it is first needed.
 */
import { randomBytes } from 'node:crypto'
import { open, readFile } from 'node:fs/promises'
import { basename, dirname, join, resolve } from 'node:path'
import { SECRET_BYTES } from '@cairn/blocks'
import { CairnError, equalBytes } from '@cairn/core'
import type { Output } from '../output/output.ts'
import { CLUSTER_FOLDER } from './home.ts'
import { makeKeysFolder } from './keys.ts'
import { ifThere } from './text-file.ts'

const secretFile = (home: string): string => join(home, 'keys', 'secret')

/** Undefined if there is no secret yet. @throws CairnError BAD_CONFIG */
export async function readSecret(home: string): Promise<Uint8Array | undefined> {
  const path = secretFile(home)
  const text = await ifThere(readFile(path, 'utf8'))
  if (text === undefined) return undefined
  const secret = /^[0-9a-f]*$/.test(text.trim()) ? new Uint8Array(Buffer.from(text.trim(), 'hex')) : undefined
  if (secret?.length === SECRET_BYTES) return secret
  throw new CairnError('BAD_CONFIG', `${path} is damaged`, {
    hint: 'move it away, and restore it from its phrase: cairn key recover'
  })
}

/**
 * The secret of a home, for its node, as soon as there is one. A node of `cairn cluster` has that of the
 * cluster's home, too: it is there that the command makes one.
 */
export function secretsOf(home: string): () => Promise<Uint8Array[]> {
  const above = dirname(resolve(home))
  const homes =
    basename(above) === CLUSTER_FOLDER && /^n\d+$/.test(basename(home)) ? [home, dirname(above)] : [home]
  return async () => (await Promise.all(homes.map(readSecret))).filter((secret) => secret !== undefined)
}

/**
 * Writes a secret, never in place of another: what that encrypted would be lost.
 * @throws CairnError FILE_EXISTS
 */
export async function writeSecret(home: string, secret: Uint8Array): Promise<void> {
  const path = secretFile(home)
  await makeKeysFolder(home)
  try {
    const file = await open(path, 'wx', 0o600)
    try {
      await file.writeFile(`${Buffer.from(secret).toString('hex')}\n`)
      await file.sync()
    } finally {
      await file.close()
    }
    // The file, and the folder if it is new, survive a power cut only once their parents are synced.
    for (const folder of [dirname(path), home]) await syncDirectory(folder)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error
    const there = await readSecret(home)
    if (there !== undefined && equalBytes(there, secret)) return
    throw new CairnError('FILE_EXISTS', 'this home has another secret already', {
      hint: `write down its phrase (cairn key phrase), then move ${path} away`
    })
  }
}

async function syncDirectory(path: string): Promise<void> {
  if (process.platform === 'win32') return // directories cannot be opened there
  const folder = await open(path, 'r')
  try {
    await folder.sync()
  } catch (error) {
    // Some file systems cannot sync a directory.
    if (!['EINVAL', 'ENOTSUP'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error
  } finally {
    await folder.close()
  }
}

/** The home's secret, made if there is none yet. */
export async function ownSecret(home: string): Promise<{ secret: Uint8Array; isNew: boolean }> {
  const there = await readSecret(home)
  if (there !== undefined) return { secret: there, isNew: false }
  const secret = new Uint8Array(randomBytes(SECRET_BYTES))
  await writeSecret(home, secret)
  return { secret, isNew: true }
}

/** A secret is made when it is first needed. That its loss is final is said before anything is encrypted. */
export async function needSecret(home: string, out: Output): Promise<void> {
  const { isNew } = await ownSecret(home)
  if (!isNew) return
  out.warn(
    'what you encrypt can be read with the secret of this home alone, which was made now. Who loses it ' +
      'loses the data.\n  Write it down, as 24 words: cairn key phrase'
  )
}

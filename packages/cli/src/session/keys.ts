/**
 * Signing keys, stored as `HOME/keys/NAME.key` (mode 0600, libp2p format). `HOME/keys/seen` records the
 * latest sequence number of each of their names, so that a stale node cannot roll one back.
 */
import { createHash } from 'node:crypto'
import { mkdir, open, readdir, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { setMode } from '@cairn/blocks/fs'
import { ifExists, replaceFile } from '@cairn/blocks/node'
import type { RefMemory } from '@cairn/client'
import { CairnError } from '@cairn/core'
import { makeHome } from './home.ts'

const NAME = /^[\w.-]{1,64}$/
const ENDING = '.key'

function pathOf(home: string, name: string): string {
  if (NAME.test(name) && !name.startsWith('.')) return join(home, 'keys', name + ENDING)
  throw new CairnError('BAD_NAME', `invalid key name ${JSON.stringify(name)}`, {
    hint: 'use letters, digits, _, - and .'
  })
}

/**
 * Creates the key folder, and the data directory too: keys may be created before any node.
 * @throws CairnError BAD_CONFIG if the data directory contains unrelated files
 */
export async function makeKeysFolder(home: string): Promise<void> {
  await makeHome(home)
  await mkdir(join(home, 'keys'), { recursive: true, mode: 0o700 })
  await setMode(join(home, 'keys'), 0o700)
}

/** A failed write, as on a full disk, leaves no file, because that would count as a damaged key. */
export async function createKeyFile(path: string, content: string | Uint8Array): Promise<void> {
  const file = await open(path, 'wx', 0o600)
  try {
    await file.writeFile(content)
    await file.sync()
  } catch (error) {
    await file.close()
    await rm(path)
    throw error
  }
  await file.close()
}

export async function keyNames(home: string): Promise<string[]> {
  const names = (await ifExists(readdir(join(home, 'keys')))) ?? []
  return names
    .filter((name) => name.endsWith(ENDING))
    .map((name) => name.slice(0, -ENDING.length))
    .sort()
}

/** The seed of a key. @throws CairnError NOT_FOUND, BAD_CONFIG */
export async function readSeed(home: string, name: string): Promise<Uint8Array> {
  const { importKey } = await import('@cairn/client')
  const key = await ifExists(readFile(pathOf(home, name)))
  if (key !== undefined) return await importKey(key)
  throw new CairnError('NOT_FOUND', `there is no key ${name}`, {
    hint: `create it with cairn key new ${name}; list keys with cairn key ls`
  })
}

/** Never overwrites a key: names signed by a lost key cannot be updated. @throws CairnError FILE_EXISTS */
export async function writeSeed(home: string, name: string, seed: Uint8Array): Promise<void> {
  const { exportKey } = await import('@cairn/client')
  const path = pathOf(home, name)
  await makeKeysFolder(home)
  try {
    await createKeyFile(path, await exportKey(seed))
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error
    throw new CairnError('FILE_EXISTS', `the key ${name} already exists`, { hint: 'choose another name' })
  }
}

/** Persists the latest epoch and sequence number seen of each name. */
export function refMemory(home: string): RefMemory {
  const folder = join(home, 'keys', 'seen')
  const fileOf = ({ network, owner, name }: Parameters<RefMemory['recall']>[0]): string =>
    join(folder, createHash('sha256').update([network, owner, name].join(' ')).digest('hex'))
  return {
    async recall(name) {
      const text = await ifExists(readFile(fileOf(name), 'utf8'))
      const [, epoch, sequence] = /^(\d+) (\d+)\n$/.exec(text ?? '') ?? []
      return sequence === undefined ? undefined : { epoch: Number(epoch), sequence: Number(sequence) }
    },
    async note(name, { epoch, sequence }) {
      await mkdir(folder, { recursive: true, mode: 0o700 })
      await replaceFile(fileOf(name), `${epoch} ${sequence}\n`)
    }
  }
}

export async function keyIds(home: string): Promise<string[]> {
  const { refKey } = await import('@cairn/client')
  return await Promise.all(
    (await keyNames(home)).map(async (name) => (await refKey(await readSeed(home, name))).id)
  )
}

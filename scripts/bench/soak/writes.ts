/** The writes of the soak test. Each returns what its owner must be able to restore afterwards. */
import { createHash, randomBytes } from 'node:crypto'
import { mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Member } from './member.ts'

const SIZES = [2_000, 300_000, 40_000, 1_500_000]
const BACKUP_FILES = 40
const CHANGED_FILES = 4

export interface Acknowledged {
  /** The command that restores it, without its target. */
  restore: string[]
  digest: string
  /** It was stored with fewer than three copies. */
  isShort: boolean
}

export const WRITES: Record<string, (member: Member, n: number) => Promise<Acknowledged>> = {
  async put(member, n) {
    const file = newFile(member, n)
    const { exit } = await member.cairn('put', file, '--name', `file-${n}`)
    return { restore: ['get', `file-${n}`], digest: digestOf(file), isShort: exit !== 0 }
  },
  async backup(member, n) {
    const folder = join(member.folder, 'documents')
    const isNew = mkdirSync(folder, { recursive: true }) !== undefined
    for (let i = 0; i < (isNew ? BACKUP_FILES : CHANGED_FILES); i++)
      writeFileSync(join(folder, `${(n + i) % BACKUP_FILES}.txt`), randomBytes(1_000))
    const flags = ['--name', 'documents', '--keep-last', '1000']
    const { exit, title } = await member.cairn<{ title: string }>('backup', folder, ...flags)
    return { restore: ['restore', title], digest: digestOf(folder), isShort: exit !== 0 }
  },
  async bucket(member, n) {
    const file = newFile(member, n)
    await member.httpPut(`/name/objects/key-${n}`, file)
    return { restore: ['get', `objects/key-${n}`], digest: digestOf(file), isShort: false }
  }
}

/** @throws Error if it cannot be restored */
export async function isRestored(member: Member, { restore, digest }: Acknowledged): Promise<boolean> {
  const target = join(member.folder, 'restored')
  rmSync(target, { recursive: true, force: true })
  await member.cairn(...restore, '-o', target)
  return digestOf(target) === digest
}

function newFile({ folder }: Member, n: number): string {
  const file = join(folder, 'file')
  writeFileSync(file, randomBytes(SIZES[n % SIZES.length] as number))
  return file
}

function digestOf(path: string): string {
  const entryOf = (name: string) => `${name} ${digestOf(join(path, name))}`
  const content = statSync(path).isFile() ? readFileSync(path) : readdirSync(path).sort().map(entryOf).join()
  return createHash('sha256').update(content).digest('hex')
}

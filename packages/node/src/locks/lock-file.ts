/** The table of locks, saved in `locks.json`. */
import { join } from 'node:path'
import type { Crypto, PeerId } from '@cairn/core'
import {
  chainIdOf,
  createLockTable,
  type LockStatement,
  type LockTable,
  readLockStatement
} from '@cairn/core/internal'
import * as z from 'zod'
import { readIfExists, writeAtomically } from '../base/files.ts'
import { serialQueue } from '../base/serial-queue.ts'

const VERSION = 1
const file = z.object({
  version: z.literal(VERSION),
  nowMs: z.number(),
  wallMs: z.number(),
  memberSinceMs: z.record(z.string(), z.number()),
  chains: z.array(
    z.object({
      locks: z.array(z.object({ statement: z.base64(), learnedMs: z.number() })),
      unlock: z.base64().optional()
    })
  )
})

export interface LockFile {
  readonly table: LockTable
  save(): Promise<void>
}

export interface LockFileOptions {
  home: string
  self: PeerId
  network: string
  crypto: Pick<Crypto, 'sha256'>
  warn(text: string): void
}

export async function openLockFile(options: LockFileOptions): Promise<LockFile> {
  const path = join(options.home, 'locks.json')
  const content = await readIfExists(path)
  let table = createLockTable(options.self, Date.now())
  try {
    if (content !== undefined) table = parse(content.toString(), options)
  } catch {
    options.warn(`${path} is damaged, so the locks of backups are fetched from the other nodes again`)
  }
  const serial = serialQueue()
  return { table, save: () => serial(() => writeAtomically(path, format(table))) }
}

function parse(text: string, { self, network, crypto }: LockFileOptions): LockTable {
  const { nowMs, wallMs, memberSinceMs, chains } = file.parse(JSON.parse(text))
  const table = { ...createLockTable(self, wallMs), nowMs }
  for (const [id, sinceMs] of Object.entries(memberSinceMs)) table.memberSinceMs.set(id as PeerId, sinceMs)
  const read = <T extends LockStatement['type']>(type: T, base64: string) => {
    // Signatures were verified before they were stored.
    const trusting = { sha256: crypto.sha256, verify: () => true }
    const statement = readLockStatement(new Uint8Array(Buffer.from(base64, 'base64')), network, trusting)
    if (statement.type !== type) throw new RangeError(`expected a statement of the type ${type}`)
    return statement as Extract<LockStatement, { type: T }>
  }
  for (const saved of chains) {
    const locks = saved.locks.map(({ statement, learnedMs }) => ({
      lock: read('lock', statement),
      learnedMs
    }))
    const first = locks[0]?.lock
    if (first === undefined) throw new RangeError('a chain has no lock')
    const unlock = saved.unlock === undefined ? undefined : read('unlock', saved.unlock)
    table.chains.set(chainIdOf(first), { owner: first.owner, backup: first.backup, locks, unlock })
  }
  return table
}

function format({ nowMs, wallMs, memberSinceMs, chains }: LockTable): string {
  const base64 = ({ bytes }: LockStatement) => Buffer.from(bytes).toString('base64')
  const content: z.input<typeof file> = {
    version: VERSION,
    nowMs,
    wallMs,
    memberSinceMs: Object.fromEntries(memberSinceMs),
    chains: [...chains.values()].map(({ locks, unlock }) => ({
      locks: locks.map(({ lock, learnedMs }) => ({ statement: base64(lock), learnedMs })),
      unlock: unlock && base64(unlock)
    }))
  }
  return `${JSON.stringify(content)}\n`
}

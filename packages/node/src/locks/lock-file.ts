/** The table of locks, saved in `locks.json`. */
import { join } from 'node:path'
import type { Crypto, PeerId } from '@cairn/core'
import {
  chainIdOf,
  createLockTable,
  type LearnedLock,
  LOCK_MS,
  type LockStatement,
  type LockTable,
  readLockStatement
} from '@cairn/core'
import * as z from 'zod'
import { readIfExists, writeAtomically } from '../base/files.ts'
import { serialQueue } from '../base/serial-queue.ts'

const VERSION = 2
const stamp = z.object({ runMs: z.number(), wallMs: z.record(z.string(), z.number()) })
const chainsOf = <T extends z.ZodType>(lock: T) =>
  z.array(z.object({ locks: z.array(lock), unlock: z.base64().optional() }))
const current = z.object({
  version: z.literal(VERSION),
  runMs: z.number(),
  readings: z.record(z.string(), z.object({ wallMs: z.number(), runMs: z.number() })),
  members: z.record(z.string(), z.object({ since: stamp, isEstablished: z.boolean() })),
  chains: chainsOf(z.object({ statement: z.base64(), learned: stamp }))
})
/** It has one clock, `nowMs`, which showed that value at `wallMs`. */
const version1 = z.object({
  version: z.literal(1),
  nowMs: z.number(),
  wallMs: z.number(),
  memberSinceMs: z.record(z.string(), z.number()),
  chains: chainsOf(z.object({ statement: z.base64(), learnedMs: z.number() }))
})
const file = z.discriminatedUnion('version', [current, version1])

type Saved = z.infer<typeof current>
type Stamp = LearnedLock['learned']
type SavedStamp = z.infer<typeof stamp>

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
  let table = createLockTable(options.self)
  try {
    if (content !== undefined) table = parse(content.toString(), options)
  } catch {
    options.warn(`${path} is damaged, so the locks of backups are fetched from the other nodes again`)
  }
  const serial = serialQueue()
  return { table, save: () => serial(() => writeAtomically(path, format(table))) }
}

/** The ages that the one clock has counted so far stay as they are. */
function fromVersion1(
  { nowMs, wallMs, memberSinceMs, chains }: z.infer<typeof version1>,
  self: PeerId
): Saved {
  const stampAt = (atMs: number): SavedStamp => ({ runMs: atMs, wallMs: { [self]: wallMs - (nowMs - atMs) } })
  const members = Object.entries(memberSinceMs).map(
    ([id, sinceMs]) => [id, { since: stampAt(sinceMs), isEstablished: nowMs - sinceMs >= LOCK_MS }] as const
  )
  return {
    version: VERSION,
    runMs: nowMs,
    readings: {},
    members: Object.fromEntries(members),
    chains: chains.map(({ locks, unlock }) => ({
      locks: locks.map(({ statement, learnedMs }) => ({ statement, learned: stampAt(learnedMs) })),
      unlock
    }))
  }
}

const byNode = <T>(record: Record<string, T>) => new Map(Object.entries(record) as [PeerId, T][])
const parseStamp = ({ runMs, wallMs }: SavedStamp): Stamp => ({ runMs, wallMs: byNode(wallMs) })
const formatStamp = ({ runMs, wallMs }: Stamp): SavedStamp => ({ runMs, wallMs: Object.fromEntries(wallMs) })

function parse(text: string, { self, network, crypto }: LockFileOptions): LockTable {
  const content = file.parse(JSON.parse(text))
  const { runMs, readings, members, chains } = content.version === 1 ? fromVersion1(content, self) : content
  const table = { ...createLockTable(self), runMs, readings: byNode(readings) }
  for (const [id, { since, isEstablished }] of byNode(members))
    table.members.set(id, { since: parseStamp(since), isEstablished })
  const read = <T extends LockStatement['type']>(type: T, base64: string) => {
    // Signatures were verified before they were stored.
    const trusting = { sha256: crypto.sha256, verify: () => true }
    const statement = readLockStatement(new Uint8Array(Buffer.from(base64, 'base64')), network, trusting)
    if (statement.type !== type) throw new RangeError(`expected a statement of the type ${type}`)
    return statement as Extract<LockStatement, { type: T }>
  }
  for (const saved of chains) {
    const locks = saved.locks.map(({ statement, learned }) => ({
      lock: read('lock', statement),
      learned: parseStamp(learned)
    }))
    const first = locks[0]?.lock
    if (first === undefined) throw new RangeError('a chain has no lock')
    const unlock = saved.unlock === undefined ? undefined : read('unlock', saved.unlock)
    table.chains.set(chainIdOf(first), { owner: first.owner, backup: first.backup, locks, unlock })
  }
  return table
}

function format({ runMs, readings, members, chains }: LockTable): string {
  const base64 = ({ bytes }: LockStatement) => Buffer.from(bytes).toString('base64')
  const content: Saved = {
    version: VERSION,
    runMs,
    readings: Object.fromEntries(readings),
    members: Object.fromEntries(
      [...members].map(([id, { since, isEstablished }]) => [id, { since: formatStamp(since), isEstablished }])
    ),
    chains: [...chains.values()].map(({ locks, unlock }) => ({
      locks: locks.map(({ lock, learned }) => ({ statement: base64(lock), learned: formatStamp(learned) })),
      unlock: unlock && base64(unlock)
    }))
  }
  return `${JSON.stringify(content)}\n`
}

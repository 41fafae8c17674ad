/**
 * Persistent mirror state: one small file per mirror, replaced atomically. A removed mirror keeps its file
 * and generation, so that its claims outrank the old tombstones if it is added again.
 */
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import {
  CairnError,
  type Crypto,
  fromHex,
  isError,
  type KeptMirror,
  type PeerId,
  readRef,
  refId,
  toHex
} from '@cairn/core'
import * as z from 'zod'
import { makeDirectory, readIfExists, writeAtomically } from '../base/files.ts'
import { serialQueue } from '../base/serial-queue.ts'

const file = z.object({
  version: z.literal(1),
  owner: z.string(),
  name: z.string(),
  lagMs: z.int().positive(),
  leaseMs: z.int().positive().optional(),
  generation: z.int().nonnegative(),
  /** The owner's signed record whose root is completely replicated here. */
  whole: z.object({ record: z.string(), blocks: z.int(), bytes: z.int() }).optional(),
  /** Set once the mirror was removed: whether its claims are ending, or have ended. */
  removed: z.enum(['ending', 'ended']).optional()
})

export interface MirrorFile {
  id: string
  kept: KeptMirror
  removed: 'ending' | 'ended' | undefined
}

export interface MirrorFiles {
  /** The mirrors that were there at the start. */
  readonly found: readonly MirrorFile[]
  persist(one: MirrorFile): Promise<void>
}

interface ReadContext {
  network: string
  crypto: Crypto
  log: (level: 'error', text: string) => void
}

/** A damaged file is logged and skipped. Its blocks are released when the mirror is added again. */
export async function openMirrorFiles(home: string, context: ReadContext): Promise<MirrorFiles> {
  const directory = join(home, 'mirrors')
  await makeDirectory(directory)
  const found: MirrorFile[] = []
  for (const entry of (await readdir(directory)).sort()) {
    if (!/^[0-9a-f]{64}\.json$/.test(entry)) continue
    const bytes = await readIfExists(join(directory, entry))
    const one = bytes && readFile(bytes.toString(), join(directory, entry), context)
    if (one !== undefined) found.push(one)
  }
  const serial = serialQueue()
  return {
    found,
    /** Writes are serialized, so that an earlier state never replaces a later one. */
    persist({ id, kept: { ref, lagMs, leaseMs, generation, complete }, removed }) {
      const root = complete && {
        record: toHex(complete.record.bytes),
        blocks: complete.blocks,
        bytes: complete.bytes
      }
      const content = { version: 1, ...ref, lagMs, leaseMs, generation, whole: root, removed }
      return serial(() => writeAtomically(join(directory, `${id}.json`), `${JSON.stringify(content)}\n`))
    }
  }
}

function readFile(text: string, path: string, { network, crypto, log }: ReadContext): MirrorFile | undefined {
  try {
    const { owner, name, lagMs, leaseMs, generation, whole, removed } = file.parse(JSON.parse(text))
    const ref = { owner: owner as PeerId, name }
    const root = whole && { ...whole, record: readRef(fromHex(whole.record), network, crypto) }
    const kept = { ref, lagMs, leaseMs, generation, complete: root }
    return { id: refId(ref, crypto.sha256), kept, removed }
  } catch (cause) {
    const known = ['SyntaxError', 'RangeError'].some((name) => isError(cause, name))
    if (!known && !(cause instanceof z.ZodError) && !CairnError.is(cause)) throw cause
    log('error', `${path} is damaged: add the mirror again`)
    return undefined
  }
}

/**
 * Receipt file: one JSON object per line, with a holder's signed receipt and the blocks that it covers, both
 * in base64. Verification needs no node or network.
 */
import { type FileHandle, open } from 'node:fs/promises'
import { createInterface } from 'node:readline'
import type { HeldReceipt } from '@cairn/client'
import { type BlockKey, CairnError, openReceipt, type PeerId } from '@cairn/core'

const VERSION = 1

export interface ReceiptFile {
  add: (receipt: HeldReceipt) => void
  /** Resolves once everything is on disk. @throws the first write error */
  close(): Promise<void>
}

/** Opens the file for appending, so that a resumed put adds to its receipts. */
export async function writeReceipts(path: string): Promise<ReceiptFile> {
  const file: FileHandle = await open(path, 'a+')
  if (!(await isOfReceipts(file))) {
    await file.close()
    throw new CairnError('FILE_EXISTS', `${path} exists and is not a receipt file`, {
      hint: 'appending would damage it; choose another name'
    })
  }
  let written: Promise<unknown> = Promise.resolve()
  const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64')
  return {
    add({ receipt, items }) {
      const line = JSON.stringify({ v: VERSION, receipt: base64(receipt), items: base64(items) })
      written = written.then(() => file.write(`${line}\n`))
      written.catch(() => {}) // thrown by `close`
    },
    async close() {
      try {
        await written
        await file.sync()
      } finally {
        await file.close()
      }
    }
  }
}

/** True if appending is safe: the file is empty, starts with a receipt, or is not a regular file. */
async function isOfReceipts(file: FileHandle): Promise<boolean> {
  if (!(await file.stat()).isFile()) return true
  const begin = Buffer.from(`{"v":${VERSION},"receipt":`)
  const { bytesRead, buffer } = await file.read(Buffer.alloc(begin.length), 0, begin.length, 0)
  return buffer.subarray(0, bytesRead).equals(begin.subarray(0, bytesRead))
}

/** One holder's receipts, summed over all lines. */
export interface Holder {
  peer: PeerId
  name: string
  network: string
  blocks: number
  firstMs: number
  lastMs: number
}

export interface ReceiptReport {
  holders: Holder[]
  /** Invalid lines, with the reason. */
  bad: { line: number; reason: string }[]
}

/** Checks every line. @param key count only receipts for this block */
export async function readReceipts(path: string, key?: BlockKey): Promise<ReceiptReport> {
  const { nameOf, verifier } = await import('@cairn/node') // lazy: libp2p takes half a second to load
  const crypto = verifier()
  const found = new Map<string, Holder & { keys: Set<BlockKey> }>()
  const bad: ReceiptReport['bad'] = []
  let line = 0
  for await (const text of createInterface({
    input: (await open(path)).createReadStream(),
    crlfDelay: Number.POSITIVE_INFINITY
  })) {
    line++
    if (text.trim() === '') continue
    try {
      const { receipt, items } = openReceipt(parseLine(text.trim()), crypto)
      const { holder: peer, network, timeMs } = receipt.statement
      const keys = items.map((item) => item.key).filter((one) => key === undefined || one === key)
      if (keys.length === 0) continue
      const id = `${network} ${peer}`
      const holder = found.get(id) ?? {
        peer,
        name: nameOf(peer),
        network,
        blocks: 0,
        firstMs: timeMs,
        lastMs: timeMs,
        keys: new Set()
      }
      for (const one of keys) holder.keys.add(one)
      holder.firstMs = Math.min(holder.firstMs, timeMs)
      holder.lastMs = Math.max(holder.lastMs, timeMs)
      found.set(id, holder)
    } catch (error) {
      bad.push({ line, reason: (error as Error).message })
    }
  }
  const holders = [...found.values()].map(({ keys, ...holder }) => ({ ...holder, blocks: keys.size }))
  return { holders, bad }
}

function fieldsOf(text: string): Record<string, unknown> {
  try {
    return Object(JSON.parse(text))
  } catch {
    return {} // the caller reports the invalid line
  }
}

/** @throws TypeError if the line is not a receipt */
function parseLine(text: string): HeldReceipt {
  const { v, receipt, items } = fieldsOf(text)
  if (v !== VERSION || typeof receipt !== 'string' || typeof items !== 'string') {
    throw new TypeError(`not a receipt of version ${VERSION}`)
  }
  return { receipt: Buffer.from(receipt, 'base64'), items: Buffer.from(items, 'base64') }
}

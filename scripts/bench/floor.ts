/** The floor of a large PUT to three replicas: the CPU time of each necessary step, measured alone. */
import { createCipheriv, hash, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { constants, open, rm } from 'node:fs/promises'
import { type AddressInfo, connect, createServer } from 'node:net'
import { join } from 'node:path'
import { enableV8Tuning } from '@cairn/blocks'
import { freeNow, paged, zstdInline } from '@cairn/blocks/hashing'
import { type Compressed, createCompressor } from '@cairn/store'
import { fillWithData, type Kind, MIB } from './data.ts'

const REPLICAS = 3
const TLS_RECORD_BYTES = 16 * 1024
/** The blocks that share a sync, as in the store. */
const SYNC_BLOCKS = 8

/** CPU time in ms per MiB of the object, for all nodes together. */
export type Floor = Record<'hashing' | 'encryption' | 'I/O' | 'compression', number>

/** @param mib the size of the sample */
export async function measureFloor(directory: string, mib: number, kinds?: readonly Kind[]): Promise<Floor> {
  const blocks = Array.from({ length: mib }, () => fillWithData(paged(MIB), kinds))
  const results = await createCompressor()(blocks)
  const frames = results.filter((frame) => frame !== undefined)
  const stored = blocks.map((block, i) => results[i]?.bytes ?? block)
  /** The first run compiles the code and touches the memory. */
  const cpuMs = async (times: number, work: () => unknown): Promise<number> => {
    await work()
    const before = process.cpuUsage()
    await work()
    const { user, system } = process.cpuUsage(before)
    return (times * (user + system)) / 1_000 / mib
  }
  enableV8Tuning()
  const hashed = [...blocks, ...frames.map(({ bytes }) => bytes)]
  return {
    hashing:
      (await cpuMs(1, () => blocks.map((block) => hash('md5', block)))) +
      (await cpuMs(REPLICAS, () => hashed.map((bytes) => hash('sha256', bytes)))),
    // GCM decrypts at the speed at which it encrypts.
    encryption: await cpuMs(2 * (REPLICAS - 1), () => stored.map(encrypt)),
    // The client pays for sending the object, which is about half of a transfer.
    'I/O':
      (await cpuMs(1 / 2, () => transfer(blocks))) +
      (await cpuMs(REPLICAS - 1, () => transfer(stored))) +
      (await cpuMs(REPLICAS, () => write(join(directory, 'floor'), stored))),
    compression:
      (await cpuMs(1, () => blocks.filter((_, i) => results[i]).map(compress))) +
      (await cpuMs(REPLICAS - 1, () => frames.map(decompress)))
  }
}

function encrypt(bytes: Uint8Array): void {
  const cipher = createCipheriv('aes-128-gcm', randomBytes(16), randomBytes(12))
  for (let at = 0; at < bytes.length; at += TLS_RECORD_BYTES)
    freeNow(cipher.update(bytes.subarray(at, at + TLS_RECORD_BYTES)))
}

const output = paged(MIB)
const compress = (input: Uint8Array) => zstdInline({ zstd: 'compress', input, lengths: [MIB], output })
const decompress = ({ bytes }: Compressed) => zstdInline({ zstd: 'decompress', input: bytes, output })

/** Both ends of a TCP connection over loopback. */
async function transfer(parts: readonly Uint8Array[]): Promise<void> {
  const server = createServer((socket) => {
    for (const part of parts) socket.write(part)
    socket.end()
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  const onread = { buffer: Buffer.allocUnsafe(MIB / 4), callback: () => true }
  await once(connect({ host: '127.0.0.1', port, onread }), 'close')
  await once(server.close(), 'close')
}

/** Writes as many MiB as the parts take, with O_DIRECT where the file system has it. */
async function write(path: string, parts: readonly Uint8Array[]): Promise<void> {
  const flags = constants.O_WRONLY | constants.O_CREAT
  const file = await open(path, flags | constants.O_DIRECT).catch(() => open(path, flags))
  const bytes = parts.reduce((sum, { length }) => sum + length, 0)
  for (let i = 0; i * MIB < bytes; i++) {
    await file.write(output, 0, MIB, i * MIB)
    if (i % SYNC_BLOCKS === 0) await file.datasync()
  }
  await Promise.all([file.close(), rm(path)])
}

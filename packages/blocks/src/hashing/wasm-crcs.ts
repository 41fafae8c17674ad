/** The CRCs that Node lacks, from `hash-wasm`. Node has CRC-32C only from 26.14 on. */
import { createCRC32, createCRC64, type IHasher } from 'hash-wasm'
import { CRC32C, CRC64NVME } from './crc.ts'
import type { Sum } from './worker-main.ts'

const CREATE = {
  crc32c: () => createCRC32(Number(CRC32C.polynomial)),
  crc64nvme: () => createCRC64(CRC64NVME.polynomial.toString(16))
}
export type WasmCrcName = keyof typeof CREATE

/** A hasher has its own WebAssembly memory and tables, so all running sums of one CRC share it. */
const hashers = new Map<WasmCrcName, Promise<IHasher>>()

/** Resolves with a function that starts a sum. */
export async function loadWasmCrc(name: WasmCrcName): Promise<() => Sum> {
  const hasher = await hashers.getOrInsertComputed(name, CREATE[name])
  return () => {
    let state = hasher.init().save()
    return {
      update(bytes) {
        state = hasher.load(state).update(bytes).save()
      },
      digest: () => hasher.load(state).digest()
    }
  }
}

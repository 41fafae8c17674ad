/** A driver for unstorage, so for Nitro and Nuxt: `createStorage({ driver: cairnDriver(client, 'a') })`. */
import type { Client } from './api.ts'

/** Unstorage uses `:` as its path separator. */
const keyOf = (key: string): string => key.replaceAll(':', '/')
const toStorageKey = (key: string): string => key.replaceAll('/', ':')

export type ItemMetadata = { size: number; etag?: string; mtime?: Date }

/** Structurally compatible with unstorage's `Driver`, to avoid a dependency. */
export interface CairnDriver {
  readonly name: string
  hasItem(key: string): Promise<boolean>
  getItem(key: string): Promise<string | null>
  getItemRaw(key: string): Promise<Uint8Array | null>
  setItem(key: string, value: string): Promise<void>
  setItemRaw(key: string, value: Uint8Array | string): Promise<void>
  removeItem(key: string): Promise<void>
  getMeta(key: string): Promise<ItemMetadata | null>
  getKeys(base?: string): Promise<string[]>
  clear(base?: string): Promise<void>
}

/** A driver for unstorage, whose values are in this bucket. */
export function cairnDriver(client: Pick<Client, 'bucket'>, bucket: string): CairnDriver {
  const values = client.bucket(bucket)
  const keysOf = async (base = ''): Promise<string[]> =>
    (await values.list({ prefix: keyOf(base) })).map(({ key }) => key)
  return {
    name: 'cairn',
    hasItem: async (key) => (await values.info(keyOf(key))) !== undefined,
    getItem: async (key) => (await (await values.get(keyOf(key)))?.text()) ?? null,
    getItemRaw: async (key) => (await (await values.get(keyOf(key)))?.bytes()) ?? null,
    setItem: async (key, value) => void (await values.put(keyOf(key), value)),
    setItemRaw: async (key, value) => void (await values.put(keyOf(key), value)),
    removeItem: (key) => values.rm(keyOf(key)),
    async getMeta(key) {
      const info = await values.info(keyOf(key))
      if (info === undefined) return null
      const { size, etag, modifiedMs } = info
      return {
        size,
        etag,
        ...(modifiedMs === undefined ? {} : { mtime: new Date(modifiedMs) })
      }
    },
    getKeys: async (base) => (await keysOf(base)).map(toStorageKey),
    async clear(base) {
      for (const key of await keysOf(base)) await values.rm(key)
    }
  }
}

/** A store for keyv: `new Keyv({ store: keyvStore(client, 'sessions') })`. */
import type { Client } from './api.ts'

/** Keyv's store interface. Keyv itself handles namespaces and expiry. */
export interface KeyvStore {
  get(key: string): Promise<string | undefined>
  set(key: string, value: string): Promise<boolean>
  delete(key: string): Promise<boolean>
  clear(): Promise<void>
  iterator(): AsyncGenerator<[key: string, value: string | undefined], void>
}

/** A store for Keyv, whose values are in this bucket. */
export function keyvStore(client: Pick<Client, 'bucket'>, bucket: string): KeyvStore {
  const values = client.bucket(bucket)
  const get = async (key: string) => (await values.get(key))?.text()
  return {
    get,
    async set(key, value) {
      await values.put(key, value)
      return true
    },
    async delete(key) {
      const exists = (await values.info(key)) !== undefined
      if (exists) await values.rm(key)
      return exists
    },
    async clear() {
      for (const { key } of await values.list()) await values.rm(key)
    },
    async *iterator() {
      for await (const { key } of values.list()) yield [key, await get(key)]
    }
  }
}

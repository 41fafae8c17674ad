/** An S3 endpoint as a store of objects. */
import { buffer, text } from 'node:stream/consumers'
import { type Endpoint, open, send } from '../s3-client.ts'
import type { ObjectStore } from './drivers.ts'

export function s3Store(endpoint: Endpoint): ObjectStore {
  return {
    async put(key, bytes) {
      await send(endpoint, 'PUT', key, bytes)
      return key
    },
    get: async (key) => await buffer(await open(endpoint, 'GET', key)),
    async list(prefix) {
      const keys: string[] = []
      for (;;) {
        const query = `?list-type=2&prefix=${prefix}&start-after=${keys.at(-1) ?? prefix}`
        const page = await text(await open(endpoint, 'GET', query))
        keys.push(...page.matchAll(/<Key>(.*?)<\/Key>/g).map(([, key]) => key as string))
        if (!page.includes('<IsTruncated>true')) return keys.length
      }
    },
    remove: (key) => send(endpoint, 'DELETE', key)
  }
}

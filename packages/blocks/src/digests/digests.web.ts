/** File digests in browsers, in plain JavaScript on the calling thread. They are slow, so off by default. */
import { toHex } from '@cairn/core'
import type { Digester, DigestName } from './digests.ts'

/** The digests that a put computes by default. */
export const DEFAULT_DIGESTS: readonly DigestName[] = []

/** Loads the hash functions on first use. */
const load = async (names: readonly DigestName[]) => {
  const { hashes } = await import('./hashes.web.ts')
  return names.map((name) => ({ name, hash: hashes[name].create() }))
}

export function openDigester(names: readonly DigestName[]): Digester {
  let started: ReturnType<typeof load> | undefined
  const loaded = () => {
    started ??= load(names)
    return started
  }
  return {
    async update(bytes) {
      for (const { hash } of await loaded()) hash.update(bytes)
    },
    async end() {
      const done = loaded()
      started = undefined // the next piece belongs to another file
      return Object.fromEntries((await done).map(({ name, hash }) => [name, toHex(hash.digest())]))
    },
    async close() {}
  }
}

import { cidOf } from '@cairn/blocks'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createCommitter } from '../../src/buckets/committer.ts'
import type { BucketTrees } from '../../src/buckets/trees.ts'
import type { Shell } from '../../src/shell/shell.ts'

const votes = suite('bucket committer')

votes('the last committed version of 1,000 buckets is cached', async () => {
  const asked: string[] = []
  let made = 0
  const rootOf = (i: number) => cidOf(Uint8Array.of(i, i >> 8))
  const shell = {
    claimer: { id: 'shared' },
    refs: {
      async get({ name }: { name: string }) {
        asked.push(name)
        return { name, root: rootOf(0), metadata: { dedup: '0' }, sequence: 1 }
      },
      set: async (name: string) => ({ name, root: rootOf(made), metadata: { dedup: '0' }, sequence: 2 })
    }
  } as unknown as Shell
  const contents = {
    open: async ({ root }: { root: unknown }) => ({ root }),
    change: async () => ({ root: rootOf(++made), blocks: [] })
  } as unknown as BucketTrees
  const { commit } = createCommitter(shell, contents)
  const names = Array.from({ length: 1_001 }, (_, i) => `${i}`)
  for (const name of names) await commit(name, [])
  assert.equal(asked, names)
  await commit('1000', [])
  assert.is(asked.length, names.length)
  await commit('0', [])
  assert.is(asked.at(-1), '0')
})

votes.run()

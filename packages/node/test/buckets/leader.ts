import { createHash } from 'node:crypto'
import { CairnError, createHolders, type PeerId, placeMember } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Committer } from '../../src/buckets/committer.ts'
import { createBucketLeader } from '../../src/buckets/leader.ts'
import type { Shell } from '../../src/shell/shell.ts'

const orders = suite('who makes the changes of a bucket')

const ids = ['a', 'b', 'c', 'd'] as PeerId[]

/** Each member's orders. Who is in `gone` can't be reached, and nobody has noticed yet. */
function members(gone: ReadonlySet<PeerId>) {
  const holders = createHolders(1_000)
  for (const id of ids) {
    const facts = { addresses: [], capacity: 2 ** 40, zone: undefined, name: undefined, http: undefined }
    placeMember(holders, { ...facts, id, full: false, version: '1', incarnation: 0, state: 'alive' }, 0)
  }
  const table = { carried: new Map(), read: new Map(), replicas: 3 }
  const makers: PeerId[] = []
  const answerers = new Map(ids.map((id): [PeerId, Shell['answerers']] => [id, new Map()]))
  const all = ids.map((id) => {
    const shell = {
      id,
      claimer: { id: 'shared' },
      core: { refs: { table }, holders },
      crypto: { sha256: (bytes: Uint8Array) => createHash('sha256').update(bytes).digest() },
      answerers: answerers.get(id),
      usable: () => {},
      transport: {
        ask: async (to: PeerId, subject: string, content: Uint8Array) => {
          if (gone.has(to)) throw new CairnError('UNREACHABLE', `lost the connection to ${to}`)
          return await answerers.get(to)?.get(subject)?.(id, content)
        }
      }
    }
    const make: Committer['make'] = async (_, batches) => {
      makers.push(id)
      return batches.map(({ callers }) => callers.map(() => undefined))
    }
    return createBucketLeader(shell as unknown as Shell, { make } as Committer)
  })
  return { all, makers }
}

/** Has each living node ask for a change, and returns the members that made them. */
async function makersOf(gone: ReadonlySet<PeerId>): Promise<Set<PeerId>> {
  const { all, makers } = members(gone)
  const living = all.filter((_, i) => !gone.has(ids[i] as PeerId))
  await Promise.all(living.map(({ change }, i) => change('photos', [{ key: `${i}` }])))
  return new Set(makers)
}

orders('it is one member, also while the first ones can not be reached', async () => {
  const gone = new Set<PeerId>()
  for (let left = 3; left > 0; left--) {
    const [maker, ...others] = await makersOf(gone)
    assert.equal(others, [], `without ${[...gone]}`)
    assert.not(gone.has(maker as PeerId))
    gone.add(maker as PeerId)
  }
})

orders.run()

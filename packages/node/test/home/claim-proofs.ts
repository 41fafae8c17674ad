/** Proof recovery on a single node whose disk loses a file that contained only proofs. */
import { readdir, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import type { Block } from '@cairn/blocks'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createClaimantTable } from '../../src/home/claimant-table.ts'
import { temporary } from '../support/home.ts'
import { blocksOf, eventually, openNodes, uploadOn } from '../support/nodes.ts'
import { scoped } from '../support/scope.ts'

const proofs = suite('proofs')

/** Their bytes fill the first segment of a store of 64 MB, which is 4 MB long. */
const FILL = 450
const CAPACITY = 64_000_000

for (const claimant of ['name', 'pin'])
  proofs(
    `a ${claimant} loses no blocks, and nodes that join later replicate them`,
    scoped(async (use) => {
      const net = use(await openNodes(1, { capacity: CAPACITY, create: { open: false, replicas: 2 } }))
      const [kept, ...fill] = blocksOf(FILL) as [Block, ...Block[]]
      const alone = net.at(0)
      await uploadOn(alone).put([kept], { ack: 'one' })
      await uploadOn(alone).put(fill, { ack: 'one' })
      if (claimant === 'pin') await alone.client.pins.add(kept.cid)
      else await alone.refs.set('letter', { root: kept.cid }, alone.network.owner)
      await alone.stop()
      const store = join(net.home(0), 'store')
      const segments = (await readdir(store)).filter((name) => name.endsWith('.car')).sort()
      assert.ok(segments.length > 1, `${(await stat(join(store, segments[0] as string))).size}`)
      await rm(join(store, segments.at(-1) as string))
      const again = await net.restart(0, { capacity: CAPACITY })
      assert.equal(await again.get(kept.cid), kept.bytes)
      const other = await net.add()
      await eventually(
        async () => (await other.statusOf(kept.cid)).byCopies[2] === 1,
        'the other has taken it'
      )
    })
  )

proofs('claimants beyond the limit of memory are found on the disk', async () => {
  await using home = await temporary()
  const table = createClaimantTable(home.path, 2)
  const hashes = ['00aa', '00bb', '01cc', '01dd', '01ee']
  try {
    for (const hash of hashes) await table.add([[hash, { kind: 'upload', id: hash }]])
    assert.equal(
      [...hashes, '01ff'].map((hash) => table.get(hash)?.id),
      [...hashes, undefined]
    )
  } finally {
    await table.close()
  }
  assert.equal(await readdir(join(home.path, 'scratch')), [])
})

proofs.run()

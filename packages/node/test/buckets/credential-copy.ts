// limit: 180 s
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { keyOf } from '@cairn/blocks'
import { KEYS_BUCKET } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { CairnNode } from '../../src/api/node.ts'
import { inquire } from '../../src/shell/queries.ts'
import { eventually, openNodes, shellOf } from '../support/nodes.ts'
import { scoped } from '../support/scope.ts'

const copy = suite('copy of the credentials')

copy(
  'when all holders of a token are lost, status reports it, and a recovery restores it',
  scoped(async (use) => {
    const net = use(await openNodes(4, { create: { open: false, replicas: 2 } }))
    const { id, token } = await net.at(0).credentials.addToken({ may: ['read'] })
    const key = keyOf((await net.at(0).buckets.get(KEYS_BUCKET, `\0token1\0${id}`))?.cid as CID)
    const hasCopy = ({ home }: CairnNode) => existsSync(join(home, 'credential-blocks', key))
    let lost: CairnNode[] = []
    await eventually(async () => {
      const holders = (await inquire(shellOf(net.at(0)), [key])).holders.get(key)
      lost = net.nodes.filter((node) => holders?.includes(node.id))
      return lost.length === 2 && net.nodes.filter(hasCopy).length >= 3
    }, 'two nodes hold the token, and all voters have copied it')
    await Promise.all(lost.map((node) => node.stop()))
    const node = net.nodes.find((one) => !lost.includes(one)) as CairnNode
    await eventually(async () => {
      const { verdict, reason } = await node.status()
      assert.is.not(verdict, 'healthy')
      return reason.includes('no node has some blocks of the S3 keys')
    }, 'the loss is reported')

    for (const one of lost) await node.forget(one.id)
    const { refs, claimer } = shellOf(node)
    await refs.set(KEYS_BUCKET, { root: 'same', recover: true }, claimer)
    assert.is((await node.buckets.salvage(KEYS_BUCKET)).blocks, 0)
    assert.is((await node.credentials.authenticate(token))?.id, id)
    await eventually(async () => (await node.status()).verdict !== 'lost', 'no loss is reported')
  })
)

copy.run()

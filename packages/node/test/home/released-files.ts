/** Files of version 1 whose effect no released data directory shows, as 0.4.0 wrote them. */
// limit: 120 s
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { TESTNET_RULES } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { eventually, openNodes } from '../support/nodes.ts'
import { scoped } from '../support/scope.ts'

const files = suite('released files')
const json = (fields: object): string => `${JSON.stringify({ version: 1, ...fields }, undefined, 2)}\n`

files(
  'the protocol level and the upload rate apply before any other node is online',
  scoped(async (use) => {
    const net = use(await openNodes(2))
    const network = net.at(0).network.id
    await net.stopAll()
    await writeFile(join(net.home(0), 'protocol.json'), json({ network, level: 4 }))
    await writeFile(join(net.home(0), 'upload-rate.json'), json({ bytesPerSecond: 125_000 }))
    const node = await net.restart(0)
    assert.is((await node.status()).protocol?.level, 4)
    assert.is(node.lending().bytesPerSecond, 125_000)
  })
)

files(
  'a recent last contact spares the check of all names, which would save a later one',
  scoped(async (use) => {
    const net = use(await openNodes(1, { create: { open: true, replicas: 1, rules: TESTNET_RULES } }))
    const [path, contact] = [join(net.home(0), 'last-contact'), `1 ${Date.now()} 0\n`]
    await net.stopAll()
    await writeFile(path, contact)
    const node = await net.restart(0)
    await eventually(async () => (await node.status()).verdict === 'healthy', 'it is healthy')
    assert.is(await readFile(path, 'utf8'), contact)
  })
)

files.run()

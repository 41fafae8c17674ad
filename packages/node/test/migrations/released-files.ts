/** Stored state whose effect no released data directory shows, as earlier releases wrote it. */
// limit: 300 s
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { isRefClaim, knownEntry, refId, TESTNET_RULES } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { claimedFactors } from '../support/failed-proposals.ts'
import { eventually, openNodes, shellOf } from '../support/nodes.ts'
import { scoped } from '../support/scope.ts'

const files = suite('released files')
const json = (fields: object): string => `${JSON.stringify({ version: 1, ...fields }, undefined, 2)}\n`

files(
  'the upload rate applies before any other node is online',
  scoped(async (use) => {
    const net = use(await openNodes(2))
    await net.stopAll()
    await writeFile(join(net.home(0), 'upload-rate.json'), json({ bytesPerSecond: 125_000 }))
    const node = await net.restart(0)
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

files(
  'an undecided inline record of 0.3.0 is finished by a read, which first claims its blocks',
  scoped(async (use) => {
    const net = use(await openNodes(3))
    await net.at(0).client.put('first', { ref: { name: 'notes' } })
    const { cid } = await net.at(0).client.put('second')
    const shell = shellOf(net.at(0))
    // Such a record was proposed without claims. Only its proposer votes for this one.
    shell.claims.claimProposal = async () => void (await Promise.all([net.at(1).stop(), net.at(2).stop()]))
    const update = { root: cid, metadata: { inline: '2' } }
    const proposing = shell.refs.set('notes', update, shell.claimer).catch(() => undefined)
    const id = refId({ owner: shell.claimer.id, name: 'notes' }, shell.crypto.sha256)
    await eventually(
      async () => knownEntry(shell.core.refs, id)?.rivals[0]?.receipts.size === 1,
      'it has a vote'
    )
    await net.stopAll()
    await proposing

    const nodes = [await net.restart(0), await net.restart(1)]
    await net.gathered()
    assert.equal(await claimedFactors(nodes, cid, isRefClaim), [0])
    // The third voter stays off, and may have committed the record. With its answer, it would be withdrawn.
    assert.is(`${(await net.at(0).client.refs.get('notes', { latest: true })).root}`, `${cid}`)
    assert.equal(await claimedFactors(nodes, cid, isRefClaim), [3])
  })
)

files.run()

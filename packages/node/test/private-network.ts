// limit: 300 s
/** What a network of friends takes from a private network, and what it does not. */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { SEAT_RULES } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { inviteText, parseInvite } from '../src/home/network.ts'
import { ownExclusion } from '../src/shell/exclusion.ts'
import { openNodes, shellOf } from './support/nodes.ts'
import { codeOf, until } from './support/peers.ts'
import { scoped } from './support/scope.ts'

const friends = suite('a network of friends')

friends(
  'it answers only what a public network answers, and what admission, quotas, GC, sleep and locks need',
  scoped(async (use) => {
    const among = use(await openNodes(1, { create: { personal: true } }))
    const strangers = use(await openNodes(1, { create: { rules: SEAT_RULES }, local: true }))
    const { rpcHandlers } = shellOf(strangers.at(0))
    const more = [...shellOf(among.at(0)).rpcHandlers.keys()].filter((subject) => !rpcHandlers.has(subject))
    assert.equal(more.filter((subject) => !/ledger/.test(subject)).sort(), [
      'attendance',
      'charged-owners-2',
      'end-leak',
      'fsck-is-creating',
      'fsck-look-up',
      'fsck-proof',
      'fsck-scan-owned',
      'inventory-batches',
      'inventory-keys',
      'inventory-positions',
      'inventory-push',
      'lock-fetch',
      'lock-ids',
      'lock-push',
      'release-now',
      'roster',
      'unreached-pools',
      'uptime'
    ])
  })
)

friends(
  'it refuses a node that would share names, and a single-use invite works once',
  scoped(async (use) => {
    const network = use(await openNodes(2, { create: { personal: true } }))
    const { id, secret } = shellOf(network.at(1)).network
    const { addresses } = parseInvite(network.at(0).invite())
    const asPrivate = inviteText({ addresses, network: id, secret: secret! })
    assert.is(await codeOf(network.add({ join: asPrivate, home: network.home(9) })), 'WRONG_VERSION')
    const stored = JSON.parse(await readFile(join(network.home(1), 'network.json'), 'utf8'))
    assert.is(stored.version, 2, 'release 0.4.0 reads up to 1')

    const once = parseInvite(network.at(0).invite({ once: true }))
    const via = (i: number) => inviteText({ ...once, network: id, addresses: network.at(i).addresses() })
    await network.add({ join: via(0) })
    await network.gathered()
    assert.is(await codeOf(network.add({ join: via(1) })), 'WRONG_SECRET')
    await network.at(1).stop()
    assert.is((await network.restart(1)).network.personal, true)
  })
)

friends(
  'an expelled node returns with its data directory, but only by a new invite',
  scoped(async (use) => {
    const network = use(await openNodes(2, { create: { personal: true } }))
    const [{ id }, old] = [network.at(1), network.at(0).invite()]
    await network.at(1).stop()
    await network.at(0).expel(id)
    const refused = await network.restart(1, { join: old })
    await until(() => ownExclusion(shellOf(refused)) !== undefined, 'it learns of its expulsion')
    assert.match(`${ownExclusion(shellOf(refused))?.shellHint}`, 'it keeps its data')
    await refused.stop()
    await network.restart(1, { join: network.at(0).invite() })
    await network.gathered()
    assert.is((await network.at(0).expel(id)).earlierMs, undefined, 'it can be expelled again')
  })
)

friends.run()

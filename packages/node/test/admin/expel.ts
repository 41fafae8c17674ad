// limit: 240 s
/** Expulsion among real nodes: the expelled data directory, old invites, and members that miss the change. */
import { cp, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { cidOf } from '@cairn/blocks'
import { CairnError, DIRECTORY_NAME, type PeerId } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { CairnNode, NodeEvent } from '../../src/api/node.ts'
import { sumSecret } from '../../src/blocks/fingerprint-scheme.ts'
import { type Invite, inviteText, parseInvite } from '../../src/home/network.ts'
import {
  blocksOf,
  eventsOf,
  eventually,
  type Nodes,
  openNodes,
  sameBytes,
  shellOf,
  uploadOn
} from '../support/nodes.ts'

const expel = suite('expel')

async function withNodes(count: number, test: (nodes: Nodes) => Promise<void>): Promise<void> {
  const nodes = await openNodes(count)
  try {
    await test(nodes)
  } finally {
    await nodes[Symbol.asyncDispose]()
  }
}

const listed = (node: CairnNode) =>
  node
    .peers()
    .map(({ id, state }) => `${id} ${state}`)
    .sort()
    .join()

/** Waits until these nodes list each other as alive, and no other node. */
function only(...all: CairnNode[]): Promise<void> {
  const expected = all
    .map(({ id }) => `${id} alive`)
    .sort()
    .join()
  return eventually(
    async () => all.every((node) => listed(node) === expected),
    () => all.map(listed).join('\n')
  )
}

async function failure(work: Promise<unknown>): Promise<string> {
  const error = await work.then(
    () => 'no failure',
    (cause: unknown) => cause
  )
  return CairnError.is(error) ? `${error.code}: ${error.message}` : String(error)
}

/** The same invite, for one node's addresses. */
const via = (node: CairnNode, invite: string): string =>
  inviteText({ ...(parseInvite(invite) as Invite & { network: string }), addresses: node.addresses() })

function logged(events: NodeEvent[], pattern: RegExp): Promise<void> {
  const has = async () => events.some((event) => event.type === 'log' && pattern.test(event.text))
  return eventually(has, `a log line with ${pattern}`)
}

/** Repeats the expulsion, which changes nothing, until `by` has confirmed it. */
function confirmed(issuer: CairnNode, target: CairnNode, by: CairnNode): Promise<void> {
  const has = async () =>
    (await issuer.expel(target.id, { force: true })).nodes.some((one) => one.id === by.id && one.confirmed)
  return eventually(has, 'a confirmation')
}

/** Stores a block, and points a name of the network at it. */
async function publish(node: CairnNode, name: string) {
  const [block] = blocksOf(1)
  if (block === undefined) throw new Error('no block')
  await uploadOn(node).put([block])
  await node.refs.set(name, { root: block.cid }, node.network.owner as PeerId)
  return block
}

async function rootOf(node: CairnNode, name: string): Promise<string> {
  return String((await node.refs.get({ owner: node.network.owner as PeerId, name }, { latest: true }))?.root)
}

expel(
  'a copy of the expelled data directory and old invites stay out; an offline member returns',
  async () => {
    await withNodes(4, async (nodes) => {
      const [a, b, away, stolen] = nodes.nodes as [CairnNode, CairnNode, CairnNode, CairnNode]
      await publish(a, 'photos')
      const encryptedBefore = a.seal(Uint8Array.of(1))
      const invites = [a.invite({ lifetimeMs: Infinity }), a.invite({ lifetimeMs: 3_600_000 })]
      await away.stop()
      const done = await a.expel(stolen.id)
      assert.equal(done.nodes.map(({ id }) => id).sort(), [a.id, b.id, away.id].sort())
      assert.is(done.nodes.find(({ id }) => id === away.id)?.confirmed, false)
      await confirmed(a, stolen, b)
      const encryptedAfter = b.seal(Uint8Array.of(2))
      assert.throws(
        () => stolen.unseal(encryptedAfter),
        /another network/,
        'it was online, but got no new secret'
      )
      for (const invite of invites) {
        assert.match(await failure(nodes.add({ join: via(b, invite) })), 'the invite was revoked')
      }
      await stolen.stop()
      const back = await nodes.restart(2)
      await only(a, b, back)
      assert.equal([...back.unseal(encryptedBefore), ...back.unseal(encryptedAfter)], [1, 2])
      const block = await publish(back, 'photos')

      // Even a valid invite does not admit the expelled identity.
      await cp(nodes.home(3), nodes.home(4), { recursive: true })
      const copy = await nodes.add({ join: a.invite() })
      await logged(eventsOf(copy), /it was expelled/)
      assert.match(copy.notes.join(), /NOT joined: .*it was expelled/)
      const reportsIt = async () => /it was expelled.*empty data directory/.test((await copy.status()).reason)
      await eventually(reportsIt, 'its status reports the expulsion')
      assert.equal(
        copy
          .peers()
          .filter(({ connected }) => connected)
          .map(({ id }) => id),
        [copy.id]
      )
      assert.match(await failure(rootOf(copy, 'photos')), /TOO_FEW_REPLICAS: .*it was expelled/)
      assert.match(await failure(publish(copy, 'other')), /TOO_FEW_REPLICAS: .*it was expelled/)
      assert.match(await failure(copy.buckets.list({ latest: true })), /TOO_FEW_REPLICAS: .*it was expelled/)
      const { short } = await uploadOn(copy).put(blocksOf(1))
      assert.match(short[0]?.reason ?? '', /^excluded: .*it was expelled/)
      assert.equal(await copy.sizes([block.cid]), [undefined])
      await copy.stop()

      await b.stop()
      const restarted = await nodes.restart(1)
      const fresh = await nodes.add({ join: via(restarted, restarted.invite()) })
      await only(a, restarted, back, fresh)
      assert.is(fresh.network.owner, a.network.owner)
      assert.is(shellOf(fresh).core.reconciler.scheme, 'sum')
      assert.is(sumSecret(shellOf(fresh).network), sumSecret(shellOf(a).network))
      assert.is(await rootOf(fresh, 'photos'), String(block.cid))
      assert.ok(sameBytes(await fresh.get(block.cid), block.bytes))
      assert.equal([...fresh.unseal(encryptedBefore), ...fresh.unseal(encryptedAfter)], [1, 2])
      assert.type((await back.expel(stolen.name)).earlierMs, 'number')
    })
  }
)

expel('a member that meets the expelled node first is set right by the others', async () => {
  await withNodes(4, async (nodes) => {
    const [a, b] = [nodes.at(0), nodes.at(1)]
    const old = a.invite()
    const hasSaved = async (i: number) =>
      (await shellOf(nodes.at(i)).home.members()).filter(({ addresses }) => addresses.length > 0).length === 3
    for (const i of [2, 3]) await eventually(() => hasSaved(i), 'they have saved the addresses of the others')
    await Promise.all([nodes.at(2).stop(), nodes.at(3).stop()])
    await confirmed(a, nodes.at(3), b)
    await Promise.all([a.stop(), b.stop()])
    const [misled, stolen] = [await nodes.restart(2), await nodes.restart(3)]
    await eventually(
      async () => stolen.peers().filter(({ state }) => state === 'alive').length === 2,
      'they meet'
    )
    // An accomplice joins with the old invite, and the stolen node strikes back.
    await nodes.add({ join: via(misled, old) })
    await confirmed(stolen, a, misled)
    assert.not.ok(listed(misled).includes(a.id))
    const witness = await nodes.restart(1)
    await eventually(async () => listed(misled).includes(`${b.id} alive`), 'the two members meet')
    await only(await nodes.restart(0), witness, misled)
    const encrypted = misled.seal(Uint8Array.of(1))
    assert.equal([...witness.unseal(encrypted)], [1])
    assert.throws(() => stolen.unseal(encrypted), /another network/)
  })
})

expel('an expelled node cannot use the key of the names on members, their mirrors or their API', async () => {
  await withNodes(3, async (nodes) => {
    const [a, b, stolen] = nodes.nodes as [CairnNode, CairnNode, CairnNode]
    const ref = { owner: a.network.owner as PeerId, name: 'photos' }
    const block = await publish(a, ref.name)
    await b.mirrors.add(ref, { lagMs: 1_000 })
    const isMirrored = (cid: unknown) => async () =>
      String((await b.mirrors.list())[0]?.whole?.root) === String(cid)
    await eventually(isMirrored(block.cid), 'the mirror')
    await eventually(async () => (await stolen.sizes([block.cid]))[0] !== undefined, 'the third copy')
    await confirmed(a, stolen, b)

    // On its own, it starts a new epoch, which outranks all records of the members, and ends their claims.
    await eventually(async () => stolen.peers().filter(({ state }) => state === 'dead').length === 2, 'alone')
    for (const { id } of [a, b]) await stolen.forget(id)
    await stolen.refs.set(ref.name, { root: 'same', recover: true }, ref.owner)
    const forged = (await stolen.refs.get(ref))?.record as Uint8Array
    await stolen.refs.set(ref.name, { root: undefined }, ref.owner)
    await stolen.stop()
    await nodes.restart(2, { join: a.invite() })
    await logged(eventsOf(nodes.at(2)), /it was expelled/)

    assert.match(await failure(a.refs.propose(forged)), /^FORBIDDEN/)
    await uploadOn(a).put([{ cid: cidOf(forged), bytes: forged }]) // as a block of an imported CAR file
    await a.gc({ now: true })
    for (const node of [a, b]) {
      const now = await node.refs.get(ref, { latest: true })
      assert.equal([String(now?.root), now?.epoch, now?.forks], [String(block.cid), 0, []])
      assert.equal(await node.sizes([block.cid]), [block.bytes.length])
    }
    assert.ok(await isMirrored(block.cid)())
  })
})

expel('without a majority a revocation needs force, and both sides then report the lockout', async () => {
  await withNodes(2, async (nodes) => {
    const a = nodes.at(0)
    await publish(a, 'photos')
    await nodes.at(1).stop()
    await nodes.add({ name: 'late' })
    await eventually(async () => listed(a).includes(`${nodes.at(2).id} alive`), 'the third node')
    await nodes.stopAll()
    const stale = await nodes.restart(1)
    assert.match(await failure(stale.revokeInvites()), /^NO_MAJORITY: only 1 of the 2 .* locked out/)
    await stale.revokeInvites({ force: true })
    await stale.stop()
    const [first, late] = [await nodes.restart(0), await nodes.restart(2)]
    await eventually(async () => listed(first).includes(`${late.id} alive`), 'they meet')
    await nodes.restart(1)
    for (const [node, pattern] of [
      [first, /locked out.*: late\. Restart each with cairn join INVITE/],
      [late, /refuses this node.*cairn join INVITE; it keeps its data/]
    ] as const) {
      let status = ''
      const advises = async () => {
        status = JSON.stringify(await node.status())
        return pattern.test(status) && !status.includes('cairn recover')
      }
      await eventually(advises, () => status)
    }
    const owner = first.network.owner as PeerId
    const registrars = async () => (await first.refs.get({ owner, name: DIRECTORY_NAME }))?.electorate ?? []
    await eventually(async () => (await registrars()).length > 1, 'a second registrar')
    await nodes.at(1).stop()
    const read = first.refs.get({ owner, name: 'unknown' }, { latest: true })
    assert.match(await read.then(String, (error: CairnError) => `${error.hint}`), /locked out.*: late/)
    await nodes.restart(1)
    await late.stop()
    const back = await nodes.restart(2, { join: first.invite() })
    await only(first, nodes.at(1), back)
    for (const node of [first, back]) assert.not.match((await node.status()).reason, 'cairn join')
  })
})

expel('two expulsions at once both hold, with a secret that neither expelled node has', async () => {
  await withNodes(4, async (nodes) => {
    const [a, b, x, y] = nodes.nodes as [CairnNode, CairnNode, CairnNode, CairnNode]
    await Promise.all([a.expel(x.id), b.expel(y.id)])
    await only(a, b)
    for (const node of [a, b]) {
      const encrypted = node.seal(Uint8Array.of(1))
      for (const out of [x, y]) assert.throws(() => out.unseal(encrypted), /another network/)
    }
  })
})

expel('an invite outlives its issuer, expires, and admits one node if it is single-use', async () => {
  await withNodes(3, async (nodes) => {
    const [a, b, c] = nodes.nodes as [CairnNode, CairnNode, CairnNode]
    const [brief, once, lasting] = [
      a.invite({ lifetimeMs: 1 }),
      a.invite({ once: true }),
      a.invite({ lifetimeMs: Infinity })
    ]
    assert.is(parseInvite(once).secret, undefined)
    const { key, ...rest } = parseInvite(brief) as Required<Invite>
    await eventually(async () => Date.now() >= 1_000 * (key.terms.expiresS ?? 0), 'its end')
    assert.match(await failure(nodes.add({ join: brief })), 'the invite has expired')
    const extended = inviteText({ ...rest, key: { ...key, terms: { once: undefined, expiresS: undefined } } })
    assert.match(await failure(nodes.add({ join: extended })), 'WRONG_SECRET')
    const racers = await Promise.all(
      [b, c].map((member, i) => failure(nodes.restart(3 + i, { join: via(member, once) })))
    )
    assert.match(racers.sort().join('\n'), /^WRONG_SECRET: .* another has used it\nno failure$/)
    await a.stop()
    const late = await nodes.restart(5, { join: lasting })
    assert.is(late.network.id, b.network.id)
  })
})

expel(
  'a forgotten node is forgotten by offline members too, and after a revocation needs an invite',
  async () => {
    await withNodes(4, async (nodes) => {
      const [a, b, away, lost] = nodes.nodes as [CairnNode, CairnNode, CairnNode, CairnNode]
      await Promise.all([away.stop(), lost.stop()])
      await eventually(async () => listed(a).includes(`${lost.id} dead`), 'it is dead')
      await a.forget(lost.id)
      await only(a, b, await nodes.restart(2))
      await a.revokeInvites()
      await logged(eventsOf(await nodes.restart(3)), /needs a new invite/)
      await nodes.at(3).stop()
      await only(a, b, nodes.at(2), await nodes.restart(3, { join: b.invite({ once: true }) }))
    })
  }
)

expel('a node refuses to expel itself or a stranger, and to start with a damaged ledger', async () => {
  await withNodes(1, async (nodes) => {
    assert.match(await failure(nodes.at(0).expel(nodes.at(0).name)), 'cannot expel itself')
    assert.match(await failure(nodes.at(0).expel('nobody')), 'NOT_FOUND')
    await eventually(
      async () => (await failure(nodes.at(0).revokeInvites())) === 'no failure',
      'its directory'
    )
    await nodes.stopAll()
    const path = join(nodes.home(0), 'admission.json')
    await writeFile(path, (await readFile(path, 'utf8')).replace(/"ledger": "..../, '"ledger": "'))
    assert.match(await failure(nodes.restart(0)), /BAD_CONFIG: admission.json .* is damaged/)
  })
})

expel.run()

// limit: 300 s
// beside others
/**
 * What a name leaves behind when it is removed, expires or becomes encrypted. `everyday-use.ts` draws more.
 */
import { hash } from 'node:crypto'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { takeCensus } from './oracle/census.ts'
import type { Host } from './scenario/host.ts'
import { formNetwork, randomFiles, untilOffline } from './scenario/network.ts'
import { DAY, MINUTE, type Simulation, simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)

/** Two nodes with the same encryption key. Each has other files in `/docs`. */
function onTwoNodes(scenario: (sim: Simulation, a: Host, b: Host) => Promise<void>): () => Promise<void> {
  return () =>
    simulate(SEED, async (sim) => {
      const [a, b] = [sim.host('a'), sim.host('b')]
      await formNetwork(sim, [
        [a, '--capacity 64MiB --replicas 2'],
        [b, '--capacity 64MiB']
      ])
      await b.cairn('key recover', { stdin: (await json(a, 'key phrase')).phrase })
      for (const host of sim.hosts) host.writeFiles('/docs', randomFiles(sim, 'letter', 3, 20_000))
      await scenario(sim, a, b)
    })
}

const json = async (host: Host, line: string) => JSON.parse((await host.cairn(`${line} --json`)).stdout)

async function collect(sim: Simulation, afterMs = 0): Promise<void> {
  sim.jump(afterMs)
  await sim.sleep(MINUTE)
  for (const host of sim.hosts) assert.is((await json(host, 'gc --now')).failedNodes, undefined)
}

const copiesOf = (sim: Simulation, root: string) => takeCensus(sim.hosts).copiesOf({ root, files: {} })

test(
  'a rollback undoes a removal with its settings, and `ref set` begins without them',
  onTwoNodes(async (_, a) => {
    const settings = async () => {
      const { replicas, lifetimeMs, keep, metadata } = await json(a, 'ref get docs')
      return { replicas, lifetimeMs, keep, digests: metadata.digests }
    }
    const { cid } = await json(a, 'put /docs --name docs --replicas 1 --lifetime 1d --keep 4')
    const before = await settings()
    await a.cairn('ref rm docs --permanent')
    await a.cairn('ref rollback docs')
    assert.equal(await settings(), before)
    await a.cairn('ref rm docs --permanent')
    await a.cairn(`ref set docs ${cid}`)
    assert.equal(await settings(), { replicas: 2, lifetimeMs: 0, keep: 1, digests: undefined })
  })
)

test(
  'content that was collected and is stored again stays when its segment is compacted',
  onTwoNodes(async (sim, a) => {
    // A deletion marker is rewritten only while an older segment exists.
    a.writeFiles('/video', randomFiles(sim, 'clip', 6, 1_000_000))
    await a.cairn('put /video --name video')
    const { cid } = await json(a, 'put /docs --name docs')
    await a.cairn('rm docs --yes --permanent')
    await sim.sleep(MINUTE)
    sim.jump(DAY)
    await sim.until('the blocks are collected', () => copiesOf(sim, cid) === 0)
    await a.cairn('put /docs --name docs')
    await collect(sim)
    assert.is(copiesOf(sim, cid), 2)
    await a.cairn('get docs --output /restored')
  })
)

test(
  'the content of an expired name or pin stays when it is stored again',
  onTwoNodes(async (sim, a, b) => {
    const { cid } = await json(a, 'put /docs --name docs --lifetime 1d --keep 3')
    await a.cairn(`pin add ${cid} --lifetime 1d`)
    await collect(sim, 3 * DAY)
    assert.is(copiesOf(sim, cid), 0)
    await b.cairn('put /docs --name docs')
    await a.cairn('put /docs --name docs')
    await collect(sim, 3 * DAY)
    assert.is(copiesOf(sim, cid), 2)
    await a.cairn(`pin add ${cid}`)
    await a.cairn('ref rm docs --permanent')
    await collect(sim, 3 * DAY)
    assert.is(copiesOf(sim, cid), 2)
  })
)

test(
  'an encrypted name stays encrypted after it has expired, unless the user says otherwise',
  onTwoNodes(async (sim, a) => {
    await a.cairn('put /docs --name plain --lifetime 1d')
    await a.cairn('put /docs --name hidden --lifetime 1d --encrypt')
    await a.cairn('put /docs --name declined --lifetime 1d --encrypt')
    await a.cairn('put /docs --name visible --lifetime 1d --keep 0')
    await a.cairn('put /docs --name visible --encrypt')
    await collect(sim, 3 * DAY)
    await a.cairn('ls hidden', { exit: 4, prints: /has expired/ })
    await a.cairn('put /docs --name plain --encrypt')
    for (const name of ['hidden', 'visible']) await a.cairn(`put /docs --name ${name}`)
    await a.cairn('put /docs --name declined --no-encrypt')
    for (const name of ['plain', 'hidden', 'visible'])
      assert.type((await json(a, `ref get ${name}`)).hiddenAs, 'string', name)
    assert.is((await json(a, 'ref get declined')).hiddenAs, undefined)
  })
)

test(
  'the list of files goes with the last unencrypted state, whichever node has put it',
  onTwoNodes(async (sim, a, b) => {
    await a.cairn('put /docs --name docs')
    const { digests } = (await json(a, 'ref get docs')).metadata
    await a.cairn('put /docs --name docs --encrypt')
    await collect(sim)
    assert.is(copiesOf(sim, digests), 2, 'the name still retains its unencrypted state')
    await b.cairn('put /docs --name docs')
    await collect(sim)
    assert.is((await json(a, 'ref get docs')).metadata.digests, undefined)
    assert.is(copiesOf(sim, digests), 0)
  })
)

test(
  'an expired bucket is readable until it is collected, but takes no writes',
  onTwoNodes(async (sim, a) => {
    const body = sim.random.bytes(100)
    await a.cairn('put /docs --name docs --lifetime 1d')
    await a.s3('PUT', '/docs/key', { body })
    sim.jump(2 * DAY)
    await sim.sleep(MINUTE)
    assert.equal((await a.s3('GET', '/docs/key')).body, body)
    await a.s3('HEAD', '/docs/key')
    await a.s3('HEAD', '/docs', { status: 404 })
    for (const host of sim.hosts) {
      const refusal = await host.s3('PUT', '/docs/late', { body, status: 404 })
      assert.match(`${refusal.body}`, /has expired/)
    }
    await collect(sim)
    await a.s3('GET', '/docs/key', { status: 404 })
    await collect(sim)
    assert.not.match(sim.hosts.flatMap(({ log }) => log).join('\n'), /could not fold/)
    await a.s3('PUT', '/docs')
    await a.s3('GET', '/docs/letter0', { status: 404 })
  })
)

test(
  'a collected state that a higher --keep includes again is no loss',
  onTwoNodes(async (sim, a) => {
    await a.cairn('put /docs --name docs --keep 0')
    a.writeFiles('/docs', randomFiles(sim, 'letter', 3, 20_000))
    await a.cairn('put /docs --name docs')
    await collect(sim, 32 * DAY)
    await a.cairn('ref set docs docs --keep 3')
    await a.cairn('status docs@1', { exit: 7 })
    assert.is(JSON.parse((await a.cairn('fsck --json', { exit: 'any' })).stdout).missing, 0)
  })
)

test(
  'the collected digests of such a state fail a lookup only while a node is offline',
  onTwoNodes(async (sim, a, b) => {
    await a.cairn('put /docs --name docs --keep 0')
    const old = hash('md5', a.readFiles('/docs').letter0!)
    a.writeFiles('/docs', randomFiles(sim, 'letter', 3, 20_000))
    await a.cairn('put /docs --name docs')
    await collect(sim, 32 * DAY)
    await a.cairn('ref set docs docs --keep 3')
    await a.cairn(`find ${hash('md5', a.readFiles('/docs').letter0!)}`, { prints: /letter0/ })
    await a.cairn(`find ${old}`, { exit: 4 })
    await b.shutDown()
    await untilOffline(sim, a, [b])
    await a.cairn(`find ${old}`, { exit: 5 })
  })
)

for (const [cause, release] of Object.entries({
  'its removal': ['ref rm docs --permanent'],
  'its expiry': ['ref set docs docs --lifetime 20d'],
  'a put without --keep': ['put /other --name docs --keep 0']
})) {
  test(
    `a name that is rolled back to a pinned state is not LOST for the digests that ${cause} has released`,
    onTwoNodes(async (sim, a) => {
      a.writeFiles('/other', randomFiles(sim, 'letter', 3, 20_000))
      const { cid, digests } = await json(a, 'put /docs --name docs')
      await a.cairn(`pin add ${cid}`)
      for (const line of release) await a.cairn(line)
      await collect(sim, 32 * DAY)
      assert.is(copiesOf(sim, digests), 0)
      if (cause === 'a put without --keep') await a.cairn('ref set docs docs --keep 3')
      await a.cairn('ref rollback docs 1', { prints: /digests.+cannot be read/ })
      assert.is(JSON.parse((await a.cairn('fsck --json', { exit: 'any' })).stdout).missing, 0)
      await collect(sim, 9 * DAY)
      await a.cairn('status', { prints: /HEALTHY/ })
      await a.cairn('sums docs --compute', { prints: /letter0/ })
    })
  )
}

test.run()

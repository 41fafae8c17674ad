// limit: 120 s
/** Versioning, object lock and quota on real nodes, through more than one of them. */
import { randomBytes } from 'node:crypto'
import { emptyBucket, listVersions } from '@cairn/blocks'
import { CairnError, omitUndefined } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Change } from '../../src/api/buckets.ts'
import type { CairnNode } from '../../src/api/node.ts'
import { openNodes } from '../support/nodes.ts'
import { codeOf } from '../support/peers.ts'
import { scoped } from '../support/scope.ts'

const lock = suite('bucket rules on nodes')

async function put(
  node: CairnNode,
  name: string,
  key: string,
  text: string,
  more: Partial<Change['object']> = {}
) {
  const files = (await node.buckets.encrypted(name)) ?? node.files
  const source = (async function* () {
    yield Buffer.from(text)
  })()
  const { cid, size, bytes, release } = await files.put(source, { inline: true })
  const object = { cid, size, etag: 'ab'.repeat(16), modifiedMs: Date.now(), ...more }
  return await node.buckets.change(name, [{ key, object, ...omitUndefined({ bytes }) }]).finally(release)
}

async function versionsOf(node: CairnNode, name: string) {
  const snapshot = await node.buckets.snapshot(name)
  const versions = []
  for await (const { versionId, cid, deleteMarker } of listVersions(snapshot)) {
    let text = ''
    if (!deleteMarker)
      for await (const bytes of (snapshot.encrypted ?? node.files).get(cid)) text += Buffer.from(bytes)
    versions.push({ versionId, text })
  }
  return versions
}

lock(
  'a locked version survives every way to move its bucket, and a quota is exact across nodes',
  scoped(async (use) => {
    const secrets = [new Uint8Array(randomBytes(32))]
    const { at, add, gathered } = use(await openNodes(1, { secrets }))
    await add({ secrets })
    await gathered()
    for (const encrypt of [false, true]) {
      const name = `vault-${encrypt}`
      await at(0).buckets.create(name, { encrypt })
      assert.equal(await put(at(0), name, 'a', 'old'), {})
      const objectLock = { defaultRetention: { mode: 'compliance', days: 1 } } as const
      await at(1).buckets.updateSettings(name, () => ({
        versioning: 'enabled',
        objectLock,
        quota: { objects: 6 }
      }))
      assert.equal(await put(at(1), name, 'a', 'kept'), { versioning: 'enabled' })
      await put(at(0), name, 'a', 'over', { retention: { mode: 'compliance', untilMs: Date.now() - 60_000 } })
      await at(0).buckets.change(name, [{ key: 'a' }])
      const versions = await versionsOf(at(1), name)
      assert.equal(
        versions.map(({ text }) => text),
        ['', 'over', 'kept', 'old']
      )
      const destroy = ({ versionId }: { versionId: string }, i: number) =>
        at(i % 2)
          .buckets.change(name, [{ key: 'a', versionId, bypassGovernance: true }])
          .then(
            () => 'gone',
            (error) => error.code
          )
      assert.equal(await Promise.all(versions.map(destroy)), ['gone', 'gone', 'OBJECT_LOCKED', 'gone'])

      const { owner } = at(0).network
      const ref = await at(0).refs.get({ owner: owner ?? at(0).id, name }, { latest: true })
      const empty = emptyBucket()
      const updates = [
        { root: undefined },
        { root: empty.cid },
        { root: 'same', lifetimeMs: 1 },
        { root: 'same', metadata: {} },
        { root: undefined, recover: true }
      ] as const
      for (const update of updates)
        assert.is(await codeOf(at(1).refs.set(name, update, owner)), 'OBJECT_LOCKED')
      const tree = { id: 'AAAAAAAA', before: ref?.root, root: empty.cid, nodes: [empty.bytes], files: [] }
      assert.is(await codeOf(at(1).buckets.replace(name, tree)), 'WRONG_VERSION')
      assert.is(await codeOf(at(1).buckets.remove(name)), 'NOT_EMPTY')
      assert.is(await codeOf(at(1).buckets.updateSettings(name, () => ({}))), 'BAD_REQUEST')
      assert.equal(
        (await versionsOf(at(0), name)).map(({ text }) => text),
        ['kept']
      )

      const puts = await Promise.allSettled(
        [...'bcdefghijklm'].map((key, i) => put(at(i % 2), name, key, 'xy'))
      )
      const refused = puts.filter(
        (one) => one.status === 'rejected' && CairnError.is(one.reason, 'QUOTA_EXCEEDED')
      )
      assert.is(refused.length, 7)
      assert.equal(await at(1).buckets.usage(name), {
        objects: 6,
        bytes: 14,
        noncurrentObjects: 0,
        noncurrentBytes: 0,
        uploadBytes: 0,
        quota: { objects: 6 }
      })
    }
  })
)

lock.run()

// limit: 300 s
// beside others
/**
 * The upgrade of a cluster that 0.5.0 has damaged, as `fixtures/released/0c7e2c9b-damaged.sh` describes. Its
 * grace periods have long passed, so the nodes would delete the released blocks as soon as they meet.
 */
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { eventually } from '../support/eventually.ts'
import { cairn, clientOf, healed, withNodes } from '../support/nodes.ts'
import { contentOf, startRelease } from '../support/released.ts'

const LIMIT_MS = 90_000

test(
  'released blocks are claimed again, lost files are named, and wrong counts are discarded',
  withNodes(async (world) => {
    const { home, nodes, contents } = await startRelease(world, '0c7e2c9b-damaged')
    const client = clientOf(nodes)
    const run = (...args: string[]) => cairn(['--home', home, ...args])
    const succeed = async (...args: string[]): Promise<void> => {
      const { exit, stdout, stderr } = await run(...args)
      assert.is(exit, 0, stdout + stderr)
    }
    const collect = async (): Promise<boolean> => {
      const results = await Promise.all(nodes.map((node) => clientOf([node]).admin.gc({ now: true })))
      return results.every(({ collectionPause }) => collectionPause === undefined)
    }

    await eventually('the nodes collect again', LIMIT_MS, async () => (await collect()) || undefined)
    assert.is(contents.size, 2)
    for (const [name, content] of contents) assert.equal(await contentOf(client, name), content, name)
    assert.is((await client.admin.fsck()).unclaimed, 0)

    await eventually('the loss is reported', LIMIT_MS, async () => (await client.status()).lostRoots)
    const { exit, stdout } = await run('status')
    assert.is(exit, 7)
    assert.match(stdout, /^ {2}lost +lost\/videos\/trip$/m)
    assert.not.match(stdout, /released|miscounted/)

    // With the stored count, deleting the copies would release the original.
    const folder = join(world.folder, 'miscounted')
    await mkdir(folder)
    await succeed('get', 'miscounted/videos', '--output', join(folder, 'videos'))
    const videos = await contentOf(client, 'miscounted/videos')
    await succeed('put', folder, '--name', 'miscounted', '--keep', '0')
    await collect()
    assert.equal(await contentOf(client, 'miscounted/videos'), videos)
    assert.is((await client.admin.fsck()).unclaimed, 0)

    // The next run of this backup drops the digest record that it has inherited.
    await succeed('backup', folder, '--name', 'recreated-backup')
    await succeed('rm', 'lost', '--yes', '--permanent')
    await healed(nodes, LIMIT_MS)
  })
)

test.run()

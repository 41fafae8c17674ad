// limit: 120 s
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { cidOf } from '@cairn/blocks'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { inScope } from './support/scope.ts'

const fsck = suite('cairn fsck')

fsck('a leak exits with 7 until it is repaired', () =>
  inScope(async (scope) => {
    const { folder, cairn, put } = scope
    await put(join(folder, 'tree'), '--name', 'photos')
    const bytes = Uint8Array.of(1, 2, 3)
    const cid = cidOf(bytes)
    await scope.node.upload('ab'.repeat(16)).put([{ cid, bytes }])
    const open = await cairn('fsck')
    assert.is(open.exit, 0)
    assert.match(open.stdout, /checked: no problems found\n1 claim skipped/)

    // The journal of an upload is lost.
    await scope.restart((home) => rm(join(home, 'uploads'), { recursive: true }))
    const found = await cairn('fsck')
    assert.is(found.exit, 7)
    assert.match(
      found.stdout,
      /\(no name\) +0 +0 +1\n.*1 leaked\n1 claim not repaired: run cairn fsck --repair/
    )
    const { problems } = JSON.parse((await cairn('fsck', '--json')).stdout)
    assert.equal(problems[0].examples, [{ problem: 'leaked', cid: `${cid}` }])
    const repaired = await cairn('fsck', '--repair')
    assert.is(repaired.exit, 0)
    assert.match(repaired.stdout, '1 claim repaired')
    assert.match((await cairn('usage')).stdout, /awaiting collection on this node: \d/)
    assert.match((await cairn('fsck')).stdout, 'no problems found')
  })
)

fsck.run()

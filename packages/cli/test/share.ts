// limit: 120 s
/** `cairn share` of unencrypted content. Encrypted links are tested in `encrypt.ts`. */
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { inProcess, inScope } from './support/scope.ts'

const test = suite('share')

test('without a link server, a link opens at this node, and share says what to start', async () => {
  await inScope(async ({ cairn, put, folder }) => {
    await put(join(folder, 'tree'), '--name', 'plain')
    const { exit, stdout, stderr } = await cairn('share', 'plain/a.txt', '--expires', '1h')
    assert.is(exit, 0, stderr)
    assert.match(stderr, /opens only on the node's own machine.*cairn start -d --links/s)
    assert.is(await (await fetch(stdout.trim())).text(), 'a')
    assert.is((await cairn('rm', `${/To revoke it: cairn .*rm (\S+)/.exec(stderr)?.[1]}`)).exit, 0)
    assert.is((await fetch(stdout.trim())).status, 404)

    const below = await cairn('share', 'plain/a.txt', '--at', 'links.example/cairn')
    assert.equal([below.exit, /write it as http:\/\/links\.example,/.test(below.stderr)], [2, true])

    const link = (await cairn('share', 'plain/sub')).stdout.trim()
    for (const file of [`${link}/big`, `${link}#/big`]) {
      const read = await inProcess(['cat', file, '--range', '0-5', '--home', join(folder, 'other')])
      assert.is(read.stdout, 'bigbig', read.stderr)
    }
  })
})

test.run()

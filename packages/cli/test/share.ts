/** `cairn share` of unencrypted content. Encrypted links are tested in `encrypt.ts`. */
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { inScope } from './support/scope.ts'

const test = suite('share')

test('an unencrypted file gets a link too, and options that would be ignored are refused', async () => {
  await inScope(async ({ cairn, put, folder }) => {
    await put(join(folder, 'tree'), '--name', 'plain')
    const { exit, stdout, stderr } = await cairn('share', 'plain/a.txt')
    assert.is(exit, 0, stderr)
    assert.is(await (await fetch(stdout.trim())).text(), 'a')
    assert.is((await cairn('share', 'plain/a.txt', '--expires', '1h')).exit, 2)
  })
})

test.run()

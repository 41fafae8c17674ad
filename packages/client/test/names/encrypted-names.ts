import { hideName, type Safety } from '@cairn/blocks'
import { refNameArgument, toRefName } from '@cairn/core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { nameDecryptor, withPlainNames } from '../../src/names/encrypted-names.ts'

test('a status spells out encrypted names only for a client with their key', async () => {
  const secret = new Uint8Array(32)
  const name = (await hideName(secret, toRefName('tax $& 2026'))) as string
  const command = `cairn ref resolve ${refNameArgument(name)}`
  const problem = { name, title: name, command, message: `${name}: forked, run: ${command}` }
  const status = { reason: `unresolved fork in ${name}`, nameProblems: [problem] } as Safety
  assert.equal(await withPlainNames(status, nameDecryptor([])), status)
  assert.equal(await withPlainNames(status, nameDecryptor([secret])), {
    reason: 'unresolved fork in tax $& 2026',
    nameProblems: [
      {
        name,
        title: 'tax $& 2026',
        command: "cairn ref resolve 'tax $& 2026'",
        message: "tax $& 2026: forked, run: cairn ref resolve 'tax $& 2026'"
      }
    ]
  })
})

test.run()

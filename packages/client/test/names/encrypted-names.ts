import { cidOf, hideName, type Safety } from '@cairn/blocks'
import { CairnError, type PeerId, refNameArgument, toRefName } from '@cairn/core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { nameDecryptor, withHiddenNames } from '../../src/names/encrypted-names.ts'
import { withPlainNames } from '../../src/names/plain-status.ts'
import type { RefState, UploadRefs } from '../../src/names/ref-types.ts'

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

test('an update without a quorum fails under the name that was typed', async () => {
  const sent: string[] = []
  const node: Pick<UploadRefs, 'get' | 'set'> = {
    get: (name) => Promise.reject(new CairnError('NOT_FOUND', `there is no name ${name}`)),
    async set(name) {
      sent.push(name)
      throw new CairnError('TOO_FEW_REPLICAS', `no quorum for ${name}: nothing was changed`)
    }
  }
  const refs = withHiddenNames(node as UploadRefs, [new Uint8Array(32).fill(7)], async () => false)
  const error = await refs.set('taxes', 'same', { hide: true }).catch((thrown: unknown) => thrown)
  assert.match(sent.join(), /^encrypted:/)
  assert.ok(CairnError.is(error, 'TOO_FEW_REPLICAS'))
  assert.is((error as CairnError).message, 'no quorum for taxes: nothing was changed')
})

test('a path within encrypted content is not sent to the node as a name', async () => {
  const root = cidOf(Uint8Array.of(1))
  for (const isEncrypted of [true, false]) {
    const sent: string[] = []
    const node: Pick<UploadRefs, 'get' | 'owners'> = {
      owners: async () => ['me' as PeerId],
      async get(name) {
        sent.push(name)
        if (name !== 'diary') throw new CairnError('NOT_FOUND', `there is no name ${name}`)
        return { name, root, sequence: 1, history: [] } as unknown as RefState
      }
    }
    const refs = withHiddenNames(node as UploadRefs, [new Uint8Array(32).fill(7)], async () => isEncrypted)
    assert.equal((await refs.resolve('diary/secret.txt')).path, ['secret.txt'])
    assert.is(sent.includes('diary/secret.txt'), !isEncrypted)
  }
})

test.run()

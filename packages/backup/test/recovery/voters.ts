import type { Client } from '@cairn/client'
import { CairnError, type ErrorCode } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { bypassVoters, votersToBypass } from '../../src/recovery/voters.ts'

const test = suite('voters of a recovery')
const { signal } = new AbortController()

/** No online node has a record of the name, and a quorum read fails with this code. */
function clientWithout(quorumRead: ErrorCode): Client {
  const fail = (code: ErrorCode) => Promise.reject(new CairnError(code, 'photos'))
  const refs: Pick<Client['refs'], 'get' | 'set'> = {
    get: (_, options) => fail(options?.latest === true ? quorumRead : 'NOT_FOUND'),
    set: () => fail('NOT_FOUND')
  }
  return { refs } as Client
}

const codeOf = (error: CairnError) => error.code

test('only a quorum can say that there is no name to recover', async () => {
  assert.is(await votersToBypass(clientWithout('NOT_FOUND'), 'photos', signal).catch(codeOf), 'NOT_FOUND')
  assert.equal(await votersToBypass(clientWithout('TOO_FEW_REPLICAS'), 'photos', signal), { electorate: [] })
  for (const code of ['NOT_FOUND', 'TOO_FEW_REPLICAS'] as const)
    assert.is(await bypassVoters(clientWithout(code), 'photos', signal).catch(codeOf), code)
})

test.run()

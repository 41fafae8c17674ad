/** Encrypted names in a status, as their owner typed them. */
import type { Safety } from '@cairn/blocks'
import { refNameArgument } from '@cairn/core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { DecryptName } from '../src/names/encrypted-names.ts'
import { withPlainNames } from '../src/names/plain-status.ts'

const HIDDEN = 'encrypted:abc'
const decryptName: DecryptName = async (named) => ({ ...named, name: 'photos', hiddenAs: named.name })

test('every command in the message of a problem has the plain name', async () => {
  const recover = `cairn ref recover ${refNameArgument(HIDDEN)}`
  const command = `${recover} --accept-losses`
  const problem = {
    name: HIDDEN,
    title: HIDDEN,
    command,
    message: `${HIDDEN}: run ${recover}, or ${command}`
  }
  const status = { reason: '', nameProblems: [problem] } as unknown as Safety
  const { nameProblems } = await withPlainNames(status, decryptName)
  assert.is(
    nameProblems?.[0]?.message,
    'photos: run cairn ref recover photos, or cairn ref recover photos --accept-losses'
  )
})

test.run()

/** Runs every `@example` of the client's API and checks each `call // value` line. */
// beside others
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createNode } from '@cairn/node'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { ROOT } from '../structure/tree.ts'

const examples = suite('examples')
const EXAMPLE = /@example\n((?: +\* \S.*\n)+)/g

/** Turns each line with an expected value into an assertion. */
function programOf(example: string): string {
  const lines = example.split('\n').map((line) => line.replace(/^ +\* /, ''))
  return lines.map((line) => line.replace(/^(.*\S) \/\/ (.+)$/, ';assert.equal($1, $2)')).join('\n')
}

const AsyncFunction = (async () => {}).constructor as new (
  ...supplied: string[]
) => (...supplied: unknown[]) => Promise<void>

examples('every example returns the documented values', async () => {
  const text = await readFile(join(ROOT, 'packages/client/src/api.ts'), 'utf8')
  const found = [...text.matchAll(EXAMPLE)].map(([, example = '']) => programOf(example))
  assert.ok(found.length >= 6, `${found.length} examples`)
  const node = await createNode({ home: ':memory:' })
  try {
    for (const program of found) await new AsyncFunction('client', 'assert', program)(node.client, assert)
  } finally {
    await node.stop()
  }
})

examples.run()

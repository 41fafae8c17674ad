import { once } from 'node:events'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { probeLiveness } from '../../src/nodes/liveness.ts'

test('a node is alive while its probes are answered late, and down once they are not', async () => {
  const answers: ((response: Response) => void)[] = []
  const probe = (): Promise<Response> => {
    if (answers.length < 30) answers.at(-2)?.(new Response())
    return new Promise((resolve) => answers.push(resolve))
  }
  const { signal, stop } = probeLiveness(probe, 1)
  await once(signal, 'abort').finally(stop)
  assert.is(signal.reason.code, 'TIMEOUT')
  assert.ok(answers.length > 30 && answers.length <= 42, `${answers.length} probes`)
})

test.run()

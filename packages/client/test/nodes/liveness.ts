import { once } from 'node:events'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createLiveness, type GiveUp, type Probes } from '../../src/nodes/liveness.ts'

const never = (): Promise<never> => new Promise(() => {})

/** The number of probes that a node gets until it is given up. */
async function probesUntilGivenUp(giveUp: GiveUp, { probe = never, others = () => [] }: Partial<Probes>) {
  let probes = 0
  const counted: Probes['probe'] = (signal) => {
    probes++
    return probe(signal)
  }
  const controller = new AbortController()
  const stop = createLiveness({ probe: counted, others }, 1).watch(giveUp, controller)
  await once(controller.signal, 'abort').finally(stop)
  return probes
}

test('a node is alive while its probes are answered late, and down once they are not', async () => {
  const answers: ((value: unknown) => void)[] = []
  const probe = () => {
    if (answers.length < 30) answers.at(-2)?.(undefined)
    return new Promise((resolve) => answers.push(resolve))
  }
  const probes = await probesUntilGivenUp('if-another-answers', { probe, others: () => [async () => {}] })
  assert.ok(probes > 30 && probes <= 90, `${probes} probes`)
})

test('a silent node is given up early only if another answers, and can serve the request', async () => {
  const answering = { others: () => [never, async () => {}] }
  assert.is(await probesUntilGivenUp('if-another-answers', answering), 4)
  assert.is(await probesUntilGivenUp('in-any-case', answering), 20)
})

test('on a line where no node answers, the short limit never ends a request', async () => {
  const liveness = createLiveness({ probe: never, others: () => [never] }, 1)
  const [short, long] = [new AbortController(), new AbortController()]
  const stops = [liveness.watch('if-another-answers', short), liveness.watch('in-any-case', long)]
  await once(long.signal, 'abort')
  for (const stop of stops) stop()
  assert.not.ok(short.signal.aborted)
})

test.run()

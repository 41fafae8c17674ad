// limit: 120 s
import { CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { play, readTrace, traceScenario } from '../../src/index.ts'

const TRACE = 'seconds,node,event\n# a week, made short\n60,2,down\n30,5,join\n90,2,up\n120,3,lost\n'
const OPTIONS = { seed: 1, replicas: 3, nodes: 5, minutes: 4 }

const trace = suite('trace')

trace('parses lines into time-ordered steps, skipping comments and the header', () => {
  const steps = readTrace(TRACE)
  assert.equal(
    steps.map(({ type }) => type),
    ['join', 'crash', 'start', 'replace-disk']
  )
})

trace('names an invalid line', () => {
  for (const line of ['x,1,up', '1,-1,up', '1,1,sideways', '1,1', ',1,up', '1,,up', '1,1,constructor']) {
    try {
      readTrace(`1,1,up\n${line}\n`)
      assert.unreachable(line)
    } catch (error) {
      assert.ok(CairnError.is(error, 'BAD_REQUEST') && error.message.includes('line 2'), line)
    }
  }
})

trace('no data is lost if churn leaves time for repair', () => {
  const scenario = traceScenario(readTrace(TRACE), OPTIONS)
  assert.is(scenario.nodes, 6)
  assert.equal(scenario.outside, [5])
  const { broken, acknowledged, lost, repaired } = play(scenario)
  assert.is(broken, undefined)
  assert.is(acknowledged, 200)
  assert.is(lost, 0)
  assert.ok(repaired > 50, `${repaired} copies made`)
})

trace('reports the loss when all disks fail at once', () => {
  const all = Array.from({ length: 5 }, (_, node) => `60,${node},lost`).join('\n')
  const { lost } = play(traceScenario(readTrace(all), OPTIONS))
  assert.is(lost, 200)
})

trace.run()

// limit: 120 s
import { DEFAULTS } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { drawChurn, hasten, playChurn, readTrace } from '../../src/index.ts'

/** The allowed ratio of transfers to the oracle's, both including the initial puts. */
const MOST = 1.5
const SIXTY_DAYS = { seed: 1, nodes: 7, days: 60, speed: 1_000 }

const churn = suite('churn')

churn('synthetic churn matches the published failure rates', () => {
  const steps = drawChurn({ seed: 1, nodes: 2_000, days: 365, speed: 1 })
  const each = (type: string) => steps.filter((step) => step.type === type).length / 2_000
  assert.ok(Math.abs(each('crash') / (21_255 / 632) - 1) < 0.1, `${each('crash')} times away a year`)
  assert.ok(Math.abs(each('replace-disk') / (219 / 632) - 1) < 0.1, `${each('replace-disk')} disks a year`)
})

churn('a trace is limited to its first machines and compressed in time', () => {
  const record = '0,0,down\n5000,4,down\n86400,0,lost\n86400,0,up\n'
  const [start] = readTrace(record)
  assert.equal(
    hasten(record, { nodes: 4, speed: 1_000 }).map((step) => [step.type, step.atMs - (start?.atMs ?? 0)]),
    [
      ['crash', 0],
      ['replace-disk', 86_400],
      ['start', 86_400]
    ]
  )
})

churn('retaining surplus replicas keeps repair traffic close to that of an oracle', () => {
  const { outcome, put, foreseen } = playChurn(drawChurn(SIXTY_DAYS), SIXTY_DAYS, DEFAULTS)
  const { broken, lost, repaired } = outcome
  assert.is(broken, undefined)
  assert.is(lost, 0)
  const { oracle: least } = foreseen
  assert.ok(least > 0, 'a disk is lost')
  assert.ok(put + repaired <= MOST * (put + least), `${repaired} copies made, ${least} would do`)
})

churn.run()

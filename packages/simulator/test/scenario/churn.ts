// limit: 120 s
import { DEFAULTS } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { drawChurn, hasten, playChurn, readTrace } from '../../src/index.ts'

/** At most so many times the least possible may be copied. What was put counts in both. */
const MOST = 1.5
const SIXTY_DAYS = { seed: 1, nodes: 7, days: 60, speed: 1_000 }

const churn = suite('churn')

churn('machines are offline, and lose their disks, as often as was published of a year', () => {
  const steps = drawChurn({ seed: 1, nodes: 2_000, days: 365, speed: 1 })
  const each = (type: string) => steps.filter((step) => step.type === type).length / 2_000
  assert.ok(Math.abs(each('crash') / (21_255 / 632) - 1) < 0.1, `${each('crash')} times away a year`)
  assert.ok(Math.abs(each('replace-disk') / (219 / 632) - 1) < 0.1, `${each('replace-disk')} disks a year`)
})

churn('of a record, the first machines come and go as they did, in less time', () => {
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

churn('little more is copied than by one who knows who comes back, since surplus replicas are kept', () => {
  const { outcome, put, foreseen } = playChurn(drawChurn(SIXTY_DAYS), SIXTY_DAYS, DEFAULTS)
  const { broken, lost, repaired } = outcome
  assert.is(broken, undefined)
  assert.is(lost, 0)
  const { oracle: least } = foreseen
  assert.ok(least > 0, 'a disk is lost')
  assert.ok(put + repaired <= MOST * (put + least), `${repaired} copies made, ${least} would do`)
})

churn.run()

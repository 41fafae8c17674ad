import type { PeerId } from '@cairn/core'
import {
  createUptime,
  UPTIME_STEP_MS as HOUR,
  mergeUptimes,
  observeUptime,
  SLEEP_NODES_MAX,
  UPTIME_HOURS,
  type Uptime,
  type UptimeTable
} from '@cairn/core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'

const [ANN, BOB, SERVER] = ['ann', 'bob', 'server'] as [PeerId, PeerId, PeerId]
const START = Date.UTC(2030, 0, 1)

/** Observes once a minute between two hours. Returns how often the table has changed. */
function run(
  uptime: Uptime,
  self: PeerId,
  [from, to]: [number, number],
  online: PeerId[],
  isWatching = true
) {
  const members = [ANN, BOB, SERVER].filter((id) => id !== self)
  let changes = 0
  for (let wallMs = START + from * HOUR; wallMs < START + to * HOUR; wallMs += 60_000)
    changes += Number(observeUptime(uptime, { wallMs, self, members, online: new Set(online), isWatching }))
  return changes
}

const lastHours = ({ rows }: UptimeTable, count: number) =>
  Object.fromEntries(rows.map(({ id, hours }) => [id, hours.slice(-count)]))

function laptop(): Uptime {
  const before = createUptime()
  run(before, ANN, [0, 1.5], [SERVER])
  const restarted = createUptime(before.table)
  run(restarted, ANN, [4.5, 6.5], [SERVER])
  return restarted
}

test('a node knows when it was off, and nothing of the others then or in hours that it saw in part', () => {
  assert.equal(lastHours(laptop().table, 8), { ann: '?1100111', bob: '?0????0?', server: '?11??111' })
})

test('a node without a connection does not take the others for off', () => {
  const uptime = createUptime()
  assert.is(run(uptime, ANN, [0, 3], [], false), 3, 'one change an hour')
  assert.equal(lastHours(uptime.table, 3), { ann: '111', bob: '???', server: '???' })
})

test('the server fills the gaps, a sighting beats an absence, and a wrong clock adds nothing', () => {
  const server = createUptime()
  run(server, SERVER, [0, 2], [])
  run(server, SERVER, [2, 2.1], [BOB])
  run(server, SERVER, [2.1, 7.1], [])
  const merged = mergeUptimes(laptop().table, [server.table])
  assert.equal(lastHours(merged, 7), { ann: '1100111', bob: '0010000', server: '1111111' })
  const wrong = { ...server.table, lastHour: server.table.lastHour + 24 }
  const malformed = { lastHour: merged.lastHour, rows: [{ id: BOB, hours: '1' }] }
  assert.equal(mergeUptimes(laptop().table, [wrong, malformed]), laptop().table)
})

test('the table stays bounded, and survives a clock that is unset or set back', () => {
  const uptime = laptop()
  const observe = (wallMs: number, members: PeerId[] = [BOB]) =>
    observeUptime(uptime, { wallMs, self: ANN, members, online: new Set(), isWatching: true })
  assert.is(observe(1_000), false)
  observe(START + HOUR)
  assert.equal(
    lastHours(uptime.table, 3),
    { ann: '?11', bob: '?0?' },
    'the future and the server are dropped'
  )
  observe(
    START + 1_000 * HOUR,
    Array.from({ length: 100 }, (_, i) => `${i}` as PeerId)
  )
  assert.is(uptime.table.rows.length, SLEEP_NODES_MAX)
  assert.is(uptime.table.rows[0]?.hours, '1'.padStart(UPTIME_HOURS, '0'))
})

test.run()

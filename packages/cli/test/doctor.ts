import type { DiskStatus, Outlook, PathCheck } from '@cairn/blocks'
import type { PeerInfo } from '@cairn/client'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { machineChecks, networkChecks } from '../src/commands/doctor-checks.ts'
import { pathChecks } from '../src/commands/doctor-paths.ts'
import { nodeToForget } from '../src/commands/forget.ts'

const doctor = suite('doctor')

function lines(outlook: Partial<Outlook>, disks: DiskStatus[] = []): string {
  return machineChecks({ ports: [], told: [], seen: [], isPublic: false, ...outlook }, disks)
    .map(({ ok, message }) => `${ok ? 'ok' : 'fault'} ${message}`)
    .join('\n')
}

const clocksAt = (offsets: number[], errorMs = 1) =>
  offsets.map((aheadMs, i) => ({ by: 'x' as never, name: `n${i}`, aheadMs, errorMs }))

doctor('nothing is judged that a node does not report', () => {
  assert.is(lines({}), '')
})

doctor('clock skew is blamed on the node that differs from the majority', () => {
  assert.is(lines({ clocks: clocksAt([3, -9]) }), 'ok the clock is within 10 ms of 2 nodes')
  assert.match(
    lines({ clocks: clocksAt([0, -60_000]) }),
    /^fault the clock of n1 is 60 s behind this node's[^\n]*$/
  )
  assert.match(lines({ clocks: clocksAt([60_000, 61_000, 0]) }), /^fault this node's clock is 60 s behind/)
  assert.match(lines({ clocks: clocksAt([-60_000, -61_000]) }), /^fault this node's clock is 60 s ahead/)
})

doctor("a slow answer is not skew, and neither is one stranger's clock", () => {
  assert.match(lines({ clocks: clocksAt([31_000], 2_000) }), /^ok/)
  assert.is(lines({ isPublic: true, clocks: clocksAt([0, 1e9]) }), 'ok the clock is within 1 ms of 1 node')
})

doctor('a low or nearly exhausted limit on open files is a fault', () => {
  assert.match(lines({ openFiles: { limit: 4_096, used: 50 } }), /^ok/)
  assert.match(lines({ openFiles: { limit: 1_024, used: 50 } }), /^fault.*ulimit -n 65536/)
  assert.match(lines({ openFiles: { limit: 65_536, used: 65_000 } }), /^fault.*ulimit -n 131072/)
})

doctor('each disk is judged by its state and its usage', () => {
  const disk: DiskStatus = { path: '/a', state: 'ok', blocks: 1, diskBytes: 10, capacity: 100, moving: false }
  const of = (change: Partial<DiskStatus>) => lines({}, [{ ...disk, ...change }])
  assert.is(of({}), 'ok disk /a uses 10 B of 100 B')
  assert.match(of({ diskBytes: 95 }), /^fault.*add a disk/)
  assert.is(of({ capacity: 0 }), 'ok disk /a offers no space (--capacity 0)')
  assert.is(of({ state: 'drained', capacity: 0 }), 'ok disk /a is drained')
  assert.match(of({ state: 'read-only' }), /^fault disk \/a is read-only/)
  assert.is(of({ state: 'missing', problem: '/a is not mounted' }), 'fault /a is not mounted')
})

const peersOf = (...texts: string[]) =>
  texts.map((text, i) => ({
    id: `id${i}`,
    name: text.split(' ')[0],
    state: text.split(' ')[1]
  })) as PeerInfo[]

doctor('a dead node and missing copies are faults, and a node that left is not', () => {
  const faults = (peers: PeerInfo[], verdict: 'healthy' | 'lost' = 'healthy') =>
    networkChecks(peers, {
      verdict,
      reason: 'why',
      connection: { type: 'direct', relays: [], message: '' }
    }).flatMap(({ ok, message }) => (ok ? [] : [message]))
  assert.equal(faults(peersOf('attic alive', 'cellar left')), [])
  assert.equal(faults(peersOf('attic alive'), 'lost'), ['status LOST: why'])
  assert.match(
    faults(peersOf('cellar alive', 'cellar dead')).join(),
    /^node cellar is offline: .* forget cellar$/
  )
  assert.match(faults(peersOf('cellar dead', 'cellar dead')).join(), /forget id0,.*forget id1$/)
})

/** Each text has the indexes of two nodes, the result, and the index of a relay. */
function pathLines(texts: string[], isPublic = false): string[] {
  const paths = texts.map((text) => {
    const [from, to, result, via] = text.split(' ')
    return { from: `id${from}`, to: `id${to}`, result, via: via && `id${via}`, reason: 'why' } as PathCheck
  })
  return pathChecks({ paths, isPublic }, peersOf('server', 'anna', 'ben')).map(
    ({ ok, message }) => `${ok ? 'ok' : 'fault'} ${message}`
  )
}

doctor('a relayed pair is explained, and a pair without a path is a fault', () => {
  assert.equal(pathLines([]), [])
  assert.equal(pathLines(['0 1 ok', '0 2 ok', '1 2 ok 0']), [
    'ok large packets pass between 3 of 3 pairs of nodes',
    'ok anna and ben are relayed via server (why)'
  ])
  const [summary, fault] = pathLines(['0 1 ok', '0 2 no-path', '1 2 untested'])
  assert.match(`${summary}`, /^ok .* 1 of 3 pairs of nodes; 1 not tested/)
  assert.match(`${fault}`, /^fault server and ben have no path \(why\)/)
})

doctor('an MTU black hole is blamed on the node that all stalled pairs share', () => {
  assert.match(
    `${pathLines(['0 1 ok', '0 2 stalled', '1 2 stalled'])[1]}`,
    /^fault .*line of ben probably.*MTU/
  )
  assert.match(`${pathLines(['0 1 stalled'])}`, /^fault .*line of server or anna probably/)
})

doctor("in a public network, only this node's own line is judged", () => {
  assert.is(pathLines(['0 1 ok', '0 2 stalled', '0 3 no-path'], true).length, 1)
  assert.match(`${pathLines(['0 1 stalled', '0 2 stalled'], true)}`, /^fault .*line of server probably/)
})

doctor('forget picks the dead one of the nodes with a name, and never guesses between two', () => {
  assert.is(nodeToForget('cellar', peersOf('cellar alive', 'cellar left', 'cellar dead')).id, 'id2')
  assert.throws(() => nodeToForget('cellar', peersOf('cellar dead', 'cellar dead')), /2 nodes are called/)
  assert.throws(() => nodeToForget('attic', peersOf('cellar dead')), /no node is called/)
})

doctor.run()

import type { PeerId } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  ADVERTISE_MS,
  createMirrorDirectory,
  directoryTick,
  HEAT_MS,
  HOT_BLOCKS,
  isWorthMirroring,
  type MirrorDirectory,
  mirrorsOf,
  onDirectoryMessage,
  recordRead,
  shareDirectory
} from '../../src/mirrors/discovery.ts'
import { createMirrors, onMirrorEvent } from '../../src/mirrors/mirrors.ts'
import { decodeMessage, encodeMessage } from '../../src/wire.ts'
import { PHOTOS_ID as id, ids, keptMirror, record } from '../support/refs.ts'

const reported = suite('mirror discovery')
const full = { record: record([]), blocks: 1, bytes: 1 }
const [a, b, c, d] = ids('a', 'b', 'c', 'd') as [PeerId, PeerId, PeerId, PeerId]

function mirroring(isComplete: boolean) {
  const mirrors = createMirrors()
  const kept = keptMirror({ generation: 1, complete: isComplete ? full : undefined })
  onMirrorEvent(mirrors, { type: 'mirror', id, kept }, 0)
  return mirrors
}

function report(
  state: MirrorDirectory,
  mirrors: ReturnType<typeof createMirrors>,
  learners: PeerId[],
  nowMs: number
) {
  return directoryTick(state, { self: d, mirrors, learnersOf: () => learners, nowMs })
}

reported('a complete mirror advertises itself periodically to the members that store its ref', () => {
  const state = createMirrorDirectory()
  assert.equal(report(state, mirroring(false), [a], 0), [])
  const mirrors = mirroring(true)
  const sent = report(state, mirrors, [a, b], 0)
  assert.equal(
    sent.map(({ to }) => to),
    [a, b]
  )
  assert.equal(decodeMessage(encodeMessage(sent[0]?.message as never)), sent[0]?.message)
  assert.equal(report(state, mirrors, [a], ADVERTISE_MS - 1), [])
  assert.is(report(state, mirrors, [a], ADVERTISE_MS).length, 1)
})

reported('an advertisement is forwarded with its age, and expires everywhere', () => {
  const [learner, reader] = [createMirrorDirectory(), createMirrorDirectory()]
  onDirectoryMessage(learner, a, { type: 'mirror-here', refs: [id] }, 0)
  assert.equal(mirrorsOf(learner, id, 0), [a])
  const [passed] = shareDirectory(learner, createMirrors(), { ref: id, self: b, to: c }, 20_000)
  assert.ok(passed?.message.type === 'mirror-there')
  assert.equal(passed.message.peers, [{ peer: a, agoMs: 20_000 }])
  assert.equal(decodeMessage(encodeMessage(passed.message)), passed.message)
  onDirectoryMessage(reader, b, passed.message, 100_000)
  assert.equal(mirrorsOf(reader, id, 114_000), [a])
  assert.equal(mirrorsOf(reader, id, 115_000), [])
  assert.equal(mirrorsOf(learner, id, 35_000), [])
  assert.equal(shareDirectory(learner, createMirrors(), { ref: id, self: b, to: c }, 35_000), [])
})

reported('the shared directory includes the sender and omits the requester', () => {
  const state = createMirrorDirectory()
  onDirectoryMessage(state, c, { type: 'mirror-here', refs: [id] }, 0)
  const [sent] = shareDirectory(state, mirroring(true), { ref: id, self: b, to: c }, 0)
  assert.ok(sent?.message.type === 'mirror-there')
  assert.equal(sent.message.peers, [{ peer: b, agoMs: 0 }])
})

reported('read counts are summed, reported periodically and shared on request', () => {
  const [reader, learner, willing] = [
    createMirrorDirectory(),
    createMirrorDirectory(),
    createMirrorDirectory()
  ]
  const none = createMirrors()
  recordRead(reader, id, HOT_BLOCKS, 0)
  recordRead(reader, id, HOT_BLOCKS, 10)
  assert.equal(report(reader, none, [b], HEAT_MS - 1), [])
  const [sent] = report(reader, none, [b], HEAT_MS)
  assert.equal(sent?.message, { type: 'ref-heat', refs: [{ id, blocks: 2 * HOT_BLOCKS }] })
  assert.equal(report(reader, none, [b], 2 * HEAT_MS), [], 'nothing was read since')
  onDirectoryMessage(learner, a, (sent as NonNullable<typeof sent>).message, HEAT_MS)
  const [warm] = shareDirectory(learner, none, { ref: id, self: b, to: c }, HEAT_MS)
  assert.equal(warm?.message, { type: 'ref-warm', id, blocks: 2 * HOT_BLOCKS })
  onDirectoryMessage(willing, b, (warm as NonNullable<typeof warm>).message, HEAT_MS)
  const options = { ref: id, self: c, isMirror: false }
  assert.ok(isWorthMirroring(willing, options, HEAT_MS))
  assert.not.ok(isWorthMirroring(willing, options, HEAT_MS + 15_000), 'it expires')
  assert.equal(shareDirectory(learner, none, { ref: id, self: b, to: c }, HEAT_MS + 15_000), [])
})

reported('the number of mirrors grows with reads, and all agree on which are surplus', () => {
  const worth = (self: PeerId, isMirror: boolean, mirrors = [a, b, c], blocks = 2 * HOT_BLOCKS) => {
    const state = createMirrorDirectory()
    onDirectoryMessage(state, d, { type: 'ref-warm', id, blocks }, 0)
    for (const peer of mirrors) onDirectoryMessage(state, peer, { type: 'mirror-here', refs: [id] }, 0)
    return isWorthMirroring(state, { ref: id, self, isMirror }, 0)
  }
  assert.equal(
    [a, b, c].map((self) => worth(self, true)),
    [true, true, false]
  )
  assert.not.ok(worth(d, false))
  assert.ok(worth(d, false, [a]))
  assert.ok(worth(d, false, [a, b, c], 4 * HOT_BLOCKS))
})

reported('uses the highest unexpired read total', () => {
  const state = createMirrorDirectory()
  const options = { ref: id, self: c, isMirror: false }
  onDirectoryMessage(state, a, { type: 'ref-warm', id, blocks: HOT_BLOCKS }, 0)
  onDirectoryMessage(state, b, { type: 'ref-warm', id, blocks: 1 }, 5_000)
  assert.ok(isWorthMirroring(state, options, 10_000))
  assert.not.ok(isWorthMirroring(state, options, 15_000))
})

reported('caps the count of one reader, and bounds its tables', () => {
  const state = createMirrorDirectory()
  onDirectoryMessage(state, a, { type: 'ref-heat', refs: [{ id, blocks: 1e9 }] }, 0)
  for (const peer of ids('e', 'f', 'g', 'h'))
    onDirectoryMessage(state, peer, { type: 'mirror-here', refs: [id] }, 0)
  assert.not.ok(isWorthMirroring(state, { ref: id, self: d, isMirror: false }, 0))
  for (let n = 0; n < 5_000; n++) {
    const other = n.toString(16).padStart(64, '0')
    onDirectoryMessage(state, a, { type: 'mirror-here', refs: [other] }, 0)
    onDirectoryMessage(state, a, { type: 'ref-heat', refs: [{ id: other, blocks: 9 }] }, 0)
    onDirectoryMessage(state, a, { type: 'ref-warm', id: other, blocks: 9 }, 0)
    recordRead(state, other, 1, 0)
    const liar = `p${n}` as PeerId
    onDirectoryMessage(state, liar, { type: 'ref-heat', refs: [{ id, blocks: 1 }] }, 0)
    onDirectoryMessage(state, a, { type: 'mirror-there', id, peers: [{ peer: liar, agoMs: 0 }] }, 0)
  }
  const { mirrors, readers, learners, own } = state
  assert.equal([mirrors.size, readers.size, learners.size, own.size], [4_096, 4_096, 4_096, 4_096])
  assert.equal([mirrors.get(id)?.size, readers.get(id)?.size], [64, 64])
})

reported.run()

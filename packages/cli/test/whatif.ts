import { parseCid } from '@cairn/blocks'
import type { Affected, PeerInfo, Safety, WhatIf } from '@cairn/client'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { drain, forcedText } from '../src/commands/leave.ts'
import { belowText } from '../src/commands/status.ts'
import { conclusions, losses, resultText, singleLosses, whatIfText } from '../src/commands/whatif.ts'

const CID = 'bafkreicouv3sksjuzxb3rbb6rziy6duakk2aikegsmtqtz5rsuppjorxsa'
const SAFETY: Safety = {
  verdict: 'lost',
  reason: 'without iron-owl: 1 block would have no copy left, 2 fewer than 3',
  wanted: 3,
  blocks: 10,
  bytes: 10_000,
  byCopies: [1, 0, 2, 7],
  bytesByCopies: [1_000, 0, 2_000, 7_000],
  repairing: { blocks: 3, bytes: 3_000 }
}
const AFFECTED: Affected = {
  ...SAFETY,
  names: ['pin a\u001b', 'ref a'],
  root: parseCid(CID),
  lost: [parseCid(CID)],
  holders: []
}

const whatif = suite('whatif')

whatif('under-replicated data is reported with its size, fewest copies first', () => {
  assert.is(belowText(SAFETY), '1 has 0 (1.0 kB), 2 have 2 (2.0 kB)')
  assert.is(belowText({ ...SAFETY, byCopies: [0, 0, 0, 9] }), '')
})

whatif('the affected roots beyond those of the result are counted', () => {
  const affected = Array.from({ length: 1_000 }, () => AFFECTED)
  const text = whatIfText({ network: SAFETY, affected, omitted: 50_000, roots: 60_000 })
  assert.match(text, /and 50,9\d\d more: --json lists the worst 1,000$/)
})

whatif('each affected pin and ref is listed with the blocks that it would lose', () => {
  const reported: WhatIf = { network: SAFETY, affected: [AFFECTED], roots: 4 }
  const text = whatIfText(reported)
  for (const part of [
    SAFETY.reason,
    'of 10 blocks (10.0 kB)',
    'unreadable: pin a\\u{1b}, ref a',
    `no copy of ${CID}`
  ]) {
    assert.ok(text.includes(part), `${part} in ${text}`)
  }
  assert.match(whatIfText({ ...reported, affected: [] }), 'none of 4 pins and names')
  assert.match(whatIfText({ ...reported, affected: new Array(25).fill(AFFECTED) }), 'and 5 more')
})

const PEERS = [
  { id: 'id1', name: 'fox', zone: 'attic', state: 'alive' },
  { id: 'id2', name: 'owl', zone: 'attic', state: 'alive' },
  { id: 'id3', name: 'elk', zone: 'elk', state: 'alive' },
  { id: 'id4', name: 'cod', zone: 'sea', state: 'dead' },
  { id: 'id5', name: undefined, zone: undefined, state: 'alive' }
] as unknown as readonly PeerInfo[]

whatif('nodes and zones are selected by their displayed names; unknown or ambiguous ones are refused', () => {
  assert.equal(losses('node:a,zone:x', []), ['node:a', 'zone:x'])
  assert.equal(losses('fox, attic,id5,', PEERS), ['node:fox', 'zone:attic', 'node:id5'])
  for (const wrong of ['', ',', 'a', 'node:', 'node:a,b', 'rack:x'])
    assert.throws(() => losses(wrong, PEERS), /neither a node/)
  assert.throws(() => losses('elk', PEERS), /both a node and a zone/)
})

whatif('by default each online node is tested alone, and each zone with several nodes', () => {
  const alone = singleLosses(PEERS)
  assert.equal(
    alone.map(({ lose }) => lose),
    ['fox', 'owl', 'elk', 'id5', 'zone:attic']
  )
  assert.is(alone[0]?.what, 'node:id1')
})

whatif('the outcome of each loss and the reason for the exit code are given in words', () => {
  const short = { ...SAFETY, lose: 'fox', verdict: 'under-replicated' as const, byCopies: [0, 0, 10, 0] }
  assert.is(resultText(short), 'readable, with 2 of 3 copies')
  assert.is(resultText(SAFETY), 'data is lost')
  assert.is(resultText({ ...short, verdict: 'healthy', byCopies: [0, 0, 0, 10] }), 'all copies remain')
  assert.equal(conclusions([short], PEERS.slice(0, 3)), [
    'No data would be lost with any one of these.',
    'Some copies would be missing (exit code 6) until a node joins or comes back, ' +
      'because 2 nodes cannot hold 3 copies.'
  ])
  assert.match(conclusions([short], PEERS).join(), 'until repair has replaced them')
  assert.equal(conclusions([short, { ...SAFETY, lose: 'owl' }], PEERS), [
    'Data would be lost without owl (exit code 7).'
  ])
})

whatif('leave reports the effect of a forced departure, and its ETA', () => {
  const reported = forcedText('a', SAFETY)
  assert.match(reported, 'if no blocks are handed over, then without iron-owl: 1 block')
  assert.match(reported, 'of 10 blocks: 1 has 0')
  const full = { ...SAFETY, byCopies: [0, 0, 0, 10] }
  assert.match(forcedText('a', { ...full, verdict: 'healthy' }), 'would still have 3 copies')
  const unsure = { ...full, verdict: 'under-replicated', reason: 'no answer from salt-elk' } as const
  assert.match(forcedText('a', unsure), 'no answer from salt-elk')
  const { progress, eta } = drain()
  assert.is(eta(), '')
  progress({ blocks: 10, bytes: 1_000_000 }, 0)
  assert.is(eta(), '', 'nothing has gone yet')
  progress({ blocks: 7, bytes: 750_000 }, 2_000)
  assert.is(eta(), ', ETA 6.0 s')
})

whatif.run()

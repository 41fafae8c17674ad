import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { summarize } from '../../src/text/verdict.ts'
import { warningsOf } from '../../src/text/warnings.ts'

const three = { wanted: 3, alive: 4, blocks: 10, bytes: 10e6, repairing: { blocks: 0, bytes: 0 } }
const short = { ...three, repairing: { blocks: 4, bytes: 4e6 } }

const verdict = suite('verdict')

verdict('each verdict has its tone, title, replica count and ETA', () => {
  const table = [
    [
      { ...three, verdict: 'healthy', reason: 'every block has 3 copies', byCopies: [0, 0, 0, 10] },
      ['calm', 'Everything is safe', 3, '']
    ],
    [
      { ...short, verdict: 'under-replicated', reason: 'x', byCopies: [0, 0, 4, 6], etaSeconds: 12 },
      ['busy', 'Repairing', 2, 'Safe again in about 12 seconds.']
    ],
    [
      // nobody can take them: that is no repair
      { ...short, verdict: 'under-replicated', reason: 'x', byCopies: [0, 0, 4, 6] },
      ['warn', 'Under-replicated', 2, '']
    ],
    [
      { ...short, verdict: 'at-risk', reason: 'x', byCopies: [0, 1, 3, 6], etaSeconds: 90 },
      ['warn', 'At risk: some data has only one copy', 1, 'Safe again in about 90 seconds.']
    ],
    [
      { ...short, verdict: 'lost', reason: 'x', byCopies: [1, 0, 3, 6], etaSeconds: 600 },
      ['bad', 'Some data has no copy online', 0, 'The rest is safe in about 10 minutes.']
    ]
  ] as const
  for (const [status, output] of table) {
    const { tone, title, copies, when } = summarize(status as unknown as Parameters<typeof summarize>[0])
    assert.equal([tone, title, copies, when], output)
  }
})

verdict('an empty network of too few machines is not called ready', () => {
  const empty = {
    ...three,
    verdict: 'healthy',
    reason: 'x',
    blocks: 0,
    bytes: 0,
    byCopies: [0, 0, 0, 0]
  } as const
  assert.is(summarize({ ...empty, byCopies: [0, 0, 0, 0] }).title, 'Ready for your first files')
  const alone = summarize({ ...empty, byCopies: [0, 0, 0, 0], alive: 1 })
  assert.equal([alone.tone, alone.title], ['warn', 'Add 2 more nodes'])
  const signedIn = { ...empty, verdict: 'at-risk', alive: 1, blocks: 2 } as const
  assert.is(summarize({ ...signedIn, byCopies: [0, 2, 0, 0] }, true).title, 'Add 2 more nodes')
})

verdict('the reservations of a healthy network are warnings, and no part of "Everything is safe"', () => {
  const shown = (reason: string, fields = {}) => {
    const status = { ...three, verdict: 'healthy' as const, byCopies: [0, 0, 0, 10], reason, ...fields }
    return [summarize(status).why.split(' Stored')[0], ...warningsOf(status).map(({ text }) => text)]
  }
  const safe = 'Every block has 3 copies.'
  assert.equal(shown('every block has 3 copies; some changed a moment ago and are being compared'), [safe])
  assert.equal(shown('every block has 3 copies, in 2 zones only; offline: nas'), [
    safe,
    'Offline: nas.',
    "The copies are in 2 zones only, so one site's failure can take several of them."
  ])
  assert.equal(shown('3 copies need 3 nodes, and 2 are online'), [
    'No block lacks a copy.',
    '3 copies need 3 nodes, and 2 are online.'
  ])
  const connection = { warning: 'vps is the only relay', onlyRelay: 'id' }
  assert.equal(shown('every block has 3 copies', { connection }), [safe, 'The node vps is the only relay.'])
})

verdict.run()

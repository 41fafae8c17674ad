import type { NodeEvent } from '@cairn/node'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { eventText } from '../../src/output/event-log.ts'

const report = suite('event log')

const member = { type: 'member', peer: 'p', name: 'iron-owl\u001b[1m', atMs: 0 } as const

report('nodes going online and offline are logged, suspicions are not', () => {
  const table: [string, string | undefined, string | undefined][] = [
    ['alive', undefined, 'iron-owl\\u{1b}[1m is online'],
    ['alive', 'dead', 'iron-owl\\u{1b}[1m is online'],
    ['suspect', 'alive', undefined],
    ['alive', 'suspect', undefined],
    ['dead', 'suspect', 'iron-owl\\u{1b}[1m is offline'],
    ['leaving', 'alive', 'iron-owl\\u{1b}[1m is leaving'],
    ['left', 'leaving', 'iron-owl\\u{1b}[1m has left']
  ]
  for (const [state, was, text] of table) {
    assert.is(eventText({ ...member, state, was } as unknown as NodeEvent), text, `${was} -> ${state}`)
  }
})

report('repairs are logged with their backlog; info events are JSON only', () => {
  const repair = { type: 'repair', blocks: 18, bytes: 18_900_000, left: 1, atMs: 0 } as const
  assert.is(eventText(repair), 'fetched 18 blocks, 18.9 MB; 1 block to go')
  assert.is(eventText({ ...repair, blocks: 0 }), undefined)
  assert.is(eventText({ type: 'log', level: 'info', text: 'x', atMs: 0 }), undefined)
  assert.is(eventText({ type: 'log', level: 'warn', text: 'a\u0007', atMs: 0 }), 'a\\u{7}')
})

report.run()

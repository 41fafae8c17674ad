import { decodeMessage, type Message, type PeerId } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createSend } from '../../src/net/send.ts'

const reports = suite('send')

const [ONE, TWO] = ['12D3KooWa', '12D3KooWb'] as [PeerId, PeerId]
const GOOD: Message = { type: 'scrub-request', run: '01'.repeat(8) }
const BAD: Message = { type: 'scrub-request', run: 'too short' }

reports(
  'a message that cannot be encoded is dropped and logged once a minute, and later ones are sent',
  () => {
    const sent: [PeerId, Message][] = []
    const lines: string[] = []
    const clock = { nowMs: 0 }
    const report = createSend({
      send: (to, bytes) => void sent.push([to, decodeMessage(bytes)]),
      log: (_, text) => void lines.push(text),
      nowMs: () => clock.nowMs
    })
    report(ONE, BAD)
    for (const to of [ONE, TWO]) report(to, GOOD)
    assert.equal(sent, [
      [ONE, GOOD],
      [TWO, GOOD]
    ])
    for (const nowMs of [1, 59_999, 60_000, 60_001]) {
      clock.nowMs = nowMs
      report(ONE, { ...BAD })
    }
    assert.is(lines.length, 2)
    assert.match(
      lines[0] as string,
      /encoded: 1, the last of type "scrub-request" \(expected 16 digits, got 9\)/
    )
    assert.match(lines[1] as string, /encoded: 3,/)
    assert.is(sent.length, 2)
  }
)

reports.run()

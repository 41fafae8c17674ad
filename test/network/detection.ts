/**
 * Failure detection time with default settings. Timings are asserted because they are guaranteed: 5 s for a
 * killed process, and 15 s for one that is silent with its sockets open. A release adds cut links.
 */
// limit: 480 s
// own network
// campaign
import { setTimeout as wait } from 'node:timers/promises'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { sampleOf } from '../support/campaign.ts'
import { eventually } from '../support/eventually.ts'
import { cutOff, joined, spaces, WHY_NO_SPACES } from '../support/netns.ts'
import { buried, clientOf, kill, met, type Node, signal, withNodes } from '../support/nodes.ts'

const KILLED_MS = 5_000
const SILENT_MS = 15_000
/** Longer than the guarantee, so that a failure reports the actual time. */
const GIVE_UP_MS = 60_000
const STALL_MS = 10_000

const detection = suite('detection')

/** Milliseconds from `sinceMs` until each observer declared the peer dead. */
async function deadAfter(observers: readonly Node[], peer: Node, sinceMs: number): Promise<number[]> {
  return Promise.all(
    observers.map(async (observer) => {
      await eventually(`${observer.name} holds ${peer.name} for dead`, GIVE_UP_MS, () =>
        observer.events.some((one) => one.event === 'member' && one.peer === peer.id && one.state === 'dead')
          ? true
          : undefined
      )
      return performance.now() - sinceMs
    })
  )
}

function within(tookMs: readonly number[], limitMs: number, what: string): void {
  const worst = Math.max(...tookMs)
  const each = tookMs.map((ms) => `${(ms / 1_000).toFixed(1)} s`).join(', ')
  console.log(`${what}: ${each}`)
  assert.ok(
    worst <= limitMs,
    `${what}: known to all after ${(worst / 1_000).toFixed(1)} s, not ${limitMs / 1_000} s`
  )
}

detection(
  'a frozen node is detected in 15 s and accuses no peer on resuming; a killed node in 5 s',
  withNodes(async ({ network }) => {
    const nodes = await network(5)
    const frozen = nodes[4] as Node
    const others = nodes.slice(0, 4)
    let sinceMs = performance.now()
    signal([frozen], 'SIGSTOP')
    const stall = wait(STALL_MS) // the duration of the fault, not a wait for a condition
    within(await deadAfter(others, frozen, sinceMs), SILENT_MS, 'a frozen process')
    await stall
    signal([frozen], 'SIGCONT')
    await met(nodes)
    // Any false suspicion from just after resuming would be gossiped and refuted within this time.
    await wait(SILENT_MS)
    assert.equal(buried([frozen]), [], 'the one that was frozen held nobody for dead')
    const wrong = buried(others).filter((line) => !line.endsWith(`: ${frozen.name}`))
    assert.equal(wrong, [], 'nor did the others bury each other')
    await met(nodes)
    const victim = nodes[3] as Node
    sinceMs = performance.now()
    await kill([victim])
    const rest = nodes.filter((node) => node !== victim)
    within(await deadAfter(rest, victim, sinceMs), KILLED_MS, 'a killed process')
  })
)

if (sampleOf(false, true))
  detection(
    'a partitioned node with open sockets and its peers declare each other dead within 15 s',
    withNodes(async (world) => {
      if (WHY_NO_SPACES !== undefined) return console.log(`SKIPPED: ${WHY_NO_SPACES}`)
      await spaces(async (space) => {
        const flags = ['--listen', `${space.outer}:0`]
        const four = await world.network(4, { flags })
        const invite = await clientOf(four).invite()
        const far = await joined(world, space, invite)
        await eventually('the far node is known to all', GIVE_UP_MS, async () => {
          const seen = await Promise.all(four.map(async (node) => (await clientOf([node]).status()).alive))
          return seen.every((alive) => alive === 5) ? true : undefined
        })
        const heal = cutOff(space, 'both')
        within(await deadAfter(four, far, performance.now()), SILENT_MS, 'a node that is cut off')
        heal()
        await eventually('it is back', GIVE_UP_MS, async () => {
          const seen = await Promise.all(four.map(async (node) => (await clientOf([node]).status()).alive))
          return seen.every((alive) => alive === 5) ? true : undefined
        })
        const wrong = buried(four).filter((line) => !line.endsWith(`: ${far.name}`))
        assert.equal(wrong, [], 'nobody else was held for dead')
      })
    })
  )

if (sampleOf(false, true))
  detection(
    'a node that can send but not receive is declared dead within 15 s',
    withNodes(async (world) => {
      if (WHY_NO_SPACES !== undefined) return console.log(`SKIPPED: ${WHY_NO_SPACES}`)
      await spaces(async (space) => {
        const four = await world.network(4, { flags: ['--listen', `${space.outer}:0`] })
        const far = await joined(world, space, await clientOf(four).invite())
        await eventually('the far node is known to all', GIVE_UP_MS, async () => {
          const seen = await Promise.all(four.map(async (node) => (await clientOf([node]).status()).alive))
          return seen.every((alive) => alive === 5) ? true : undefined
        })
        const heal = cutOff(space, 'in')
        within(await deadAfter(four, far, performance.now()), SILENT_MS, 'a node that is deaf')
        heal()
      })
    })
  )

detection.run()

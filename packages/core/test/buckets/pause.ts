import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { startTask, suspend, type Task } from '../../src/base/task.ts'
import { createCommitPauses } from '../../src/buckets/pause.ts'

const pausing = suite('pauses of commits')

function node() {
  const timers = new Set<() => void>()
  const pauses = createCommitPauses({
    after(_, run) {
      timers.add(run)
      return () => timers.delete(run)
    }
  })
  const events: string[] = []
  const inFlight: ((error: unknown) => void)[] = []
  const start = (task: Task<void>, event: string) =>
    startTask(
      task,
      () => events.push(event),
      () => events.push('failed')
    )
  const work = (name: string) => {
    events.push(`commit ${name}`)
    return suspend<void>((_, reject) => void inFlight.push(reject))
  }
  return {
    timers,
    events,
    inFlight,
    resume: pauses.resume,
    commit: (name: string) =>
      start(
        pauses.run(name, () => work(name)),
        'committed'
      ),
    pause: (name: string, id: string) => start(pauses.pause(name, id), `paused ${id}`)
  }
}

pausing('a pause waits for the commit in flight, and holds back later ones of its bucket only', () => {
  const { commit, pause, resume, events, inFlight, timers } = node()
  commit('a')
  pause('a', '1')
  commit('a')
  commit('b')
  assert.equal(events.splice(0), ['commit a', 'commit b'])
  inFlight[0]?.(new Error('no quorum'))
  pause('a', '2')
  resume('a', '1')
  assert.equal(events.splice(0), ['paused 1', 'failed', 'paused 2'])
  resume('a', '2')
  assert.equal([events, timers.size], [['commit a'], 0])
})

pausing('a pause that nobody ends expires, also while a commit hangs', () => {
  const { commit, pause, events, timers } = node()
  commit('a')
  pause('a', '1')
  pause('a', '1')
  commit('a')
  assert.is(timers.size, 1)
  for (const expire of timers) expire()
  assert.equal(events, ['commit a', 'paused 1', 'paused 1', 'commit a'])
})

pausing.run()

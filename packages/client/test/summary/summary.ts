import type { DagStatus, NameProblem, NodeStatus, PeerInfo, Pin } from '@cairn/blocks/api'
import type { Ref } from '@cairn/client'
import {
  type Copies,
  type CountedBackup,
  copiesByCount,
  copiesByNetwork,
  latestBackups,
  problemLines,
  type ScheduleState,
  type SummaryInput,
  summarize
} from '@cairn/client/internal'
import { encodeField } from '@cairn/core'
import { CID } from 'multiformats/cid'
import { identity } from 'multiformats/hashes/identity'
import { test } from 'uvu'
import * as assert from 'uvu/assert'

const cidOf = (n: number) => CID.createV1(0x55, identity.digest(Uint8Array.of(n)))
const at = (day: number, hour: number, minute = 0) => new Date(2027, 1, day, hour, minute).getTime()
const NOW = at(15, 18)
const CIPHERTEXT = `encrypted:${'0Lt3qHQZhf'.repeat(9)}`

type Presence = 'on' | 'asleep' | 'gone' | 'full'

function peersOf(others: Record<string, Presence>, capacity = 1e9): PeerInfo[] {
  const peer = ([name, presence]: [string, Presence]) => ({
    id: name,
    name,
    self: name === 'me',
    capacity: name === 'me' ? capacity : 1e9,
    state: presence === 'asleep' || presence === 'gone' ? 'dead' : 'alive',
    full: presence === 'full',
    asleep: presence === 'asleep' || undefined
  })
  return Object.entries<Presence>({ me: 'on', ...others }).map(peer) as PeerInfo[]
}

const HEALTHY = {
  id: 'me',
  verdict: 'healthy',
  wanted: 3,
  blocks: 10,
  byCopies: [0, 0, 0, 10],
  repairing: { blocks: 0, bytes: 0 },
  usage: { readOnly: false },
  disks: [] as NodeStatus['disks']
} as NodeStatus
const quota = (usedBytes: number) => ({ quota: { bytes: 1e9, eventualBytes: 1e9, usedBytes } })
const FRIENDS = { ...quota(1e6), people: [] }
const short = (copies: number): Partial<NodeStatus> => ({
  verdict: copies === 1 ? 'at-risk' : 'under-replicated',
  byCopies: [0, 0, 0, 6].with(copies, 4),
  repairing: { blocks: 4, bytes: 4e6 }
})
const problem = (fields: Partial<NameProblem>): Partial<NodeStatus> => {
  const [name, command] = [CIPHERTEXT, `cairn ref recover '${CIPHERTEXT}'`]
  const known = { name, title: name, problem: 'no-quorum', voters: 3, offline: ['ann', 'cat'], command }
  const message = `${name}: no quorum, run: ${command}`
  return { verdict: 'at-risk', nameProblems: [{ ...known, message, ...fields } as NameProblem] }
}

function backup(copies: Copies | undefined, fields: Partial<CountedBackup> = {}): CountedBackup {
  const known = { name: 'docs', root: cidOf(1), atMs: at(15, 17, 32), replicas: 3, source: 'me', unread: 0 }
  return { ...known, copies, ...fields }
}
const has = (total: number, elsewhere: number, more = {}) => ({
  backups: [backup({ total, elsewhere, ...more })]
})
const schedule = (fields: Partial<ScheduleState>) => ({
  schedules: [{ name: 'docs', successMs: at(1, 9), failures: 0, isOverdue: false, ...fields }]
})

const ALL_ON = { peers: peersOf({ server: 'on', ann: 'on', cat: 'on' }) }
const ASLEEP = { peers: peersOf({ server: 'on', ann: 'asleep', cat: 'asleep' }) }
const GONE = { peers: peersOf({ server: 'on', ann: 'gone', cat: 'gone' }) }
const ALONE = { peers: peersOf({ server: 'asleep', ann: 'asleep', cat: 'gone' }) }
const FULL = { peers: peersOf({ server: 'on', ann: 'full', cat: 'full' }) }

function inputOf(status: Partial<NodeStatus>, ...fields: Partial<SummaryInput>[]): SummaryInput {
  const input = { status: { ...HEALTHY, ...status }, backups: [], schedules: [], nowMs: NOW, ...ALL_ON }
  return Object.assign(input, ...fields)
}

function textOf(status: Partial<NodeStatus>, ...fields: Partial<SummaryInput>[]): string {
  const [{ tone, text, action }] = summarize(inputOf(status, ...fields))
  return `${tone}: ${text}${action === undefined ? '' : ` > ${action.text}`}`
}

const amongFriends = (status: Partial<NodeStatus>, ...fields: Partial<SummaryInput>[]) =>
  textOf({ ...FRIENDS, ...status }, ...fields)

test('the sentence says where the latest backup is, and what a missing copy waits for', () => {
  const ONE = 'Your backup of 17:32 is on one other machine.'
  assert.is(amongFriends({}, has(3, 2)), 'calm: Your backup of 17:32 is on two other machines.')
  assert.is(
    amongFriends({ ...short(2), ...problem({}) }, ASLEEP, has(2, 1)),
    `busy: ${ONE} A third copy follows when a friend is online.`
  )
  assert.is(
    amongFriends({ ...short(2), etaSeconds: 240 }, has(2, 1)),
    `busy: ${ONE} A third copy follows in about 4 minutes.`
  )
  assert.is(
    amongFriends(short(2), GONE, has(2, 1)),
    `warn: ${ONE} A third copy needs another machine. > Switch ann or cat on, or invite a friend.`
  )
  assert.match(
    amongFriends(short(2), FULL, has(2, 1)),
    /^warn: .* free space\. > Free some space on ann or cat/
  )
  assert.is(
    amongFriends(
      short(1),
      { peers: peersOf({ relay: 'on', ann: 'asleep' }).map(withoutSpaceOn('relay')) },
      has(1, 0)
    ),
    'warn: Your backup of 17:32 would not survive the loss of this machine yet. ' +
      'A second copy follows when a friend is online.'
  )
  assert.match(amongFriends(short(1), { peers: peersOf({}) }, has(1, 0)), /^bad: .* > Invite a friend\.$/)
  assert.match(
    amongFriends(short(2), ASLEEP, has(2, 2, { isAsleep: true })),
    /^busy: .*wait for ann or cat\.$/
  )
  assert.match(amongFriends({ verdict: 'lost' }, GONE, has(0, 0)), /^bad: Parts of your backup .* > Run the/)
})

test('data that is set to have one copy is never called safe', () => {
  const titleOf = (status: Partial<NodeStatus>, ...fields: Partial<SummaryInput>[]) =>
    summarize(inputOf(status, ...fields))[0].title
  const single = { wanted: 1, byCopies: [0, 10] }
  assert.match(textOf(single), /Data in this network is set to have one copy, and would not survive/)
  assert.match(textOf({ singleCopyBlocks: 2 }), /Some data is set to have one copy/)
  assert.is(titleOf(single), 'One copy only')
  assert.is(titleOf({ ...FRIENDS, ...single }), 'One copy only')
  assert.is(titleOf({}, { backups: [backup({ total: 1, elsewhere: 1 }, { replicas: 1 })] }), 'One copy only')
  assert.is(titleOf({ singleCopyBlocks: 2 }, has(3, 2)), 'Your backup is safe')
  assert.is(titleOf({ ...FRIENDS, singleCopyBlocks: 2 }), 'Your files are safe', "they may be a friend's")
})

const withoutSpaceOn = (name: string) => (peer: PeerInfo) =>
  peer.name === name ? { ...peer, capacity: 0 } : peer

test("another person's shortage does not concern a backup that has its copies", () => {
  assert.is(amongFriends(short(1), ASLEEP, has(3, 2)), 'calm: Your backup of 17:32 is on two other machines.')
  assert.match(
    textOf(short(1), ASLEEP, has(3, 2)),
    /^warn: Some data has only one copy/,
    'in a private network'
  )
})

test('what is not known is not called safe', () => {
  assert.match(amongFriends(short(2), { backups: [backup(undefined)] }), /^unknown: .* not been counted/)
  assert.is(
    amongFriends(short(2), has(2, 1, { isBound: true })),
    'busy: Your backup of 17:32 is on at least one other machine.'
  )
  assert.match(amongFriends({}, { backups: undefined }), /^unknown: /)
  assert.match(amongFriends(problem({}), ALONE, { backups: [backup(undefined)] }), /^unknown: Until one is/)
  assert.match(textOf({ verdict: 'under-replicated' }), /^unknown: No copy is known to be missing/)
  assert.match(amongFriends(quota(0)), /^warn: Your folders are not protected/)
  assert.match(amongFriends({}), /^calm: .* You have no backup yet\.$/)
})

test('while all others are off, the sentence still says where the backup is', () => {
  const alone = (total: number, elsewhere: number) => amongFriends(problem({}), ALONE, has(total, elsewhere))
  assert.match(alone(3, 2), /^unknown: Your backup of 17:32 is on two other machines, as last seen\./)
  assert.match(alone(1, 0), /^warn: .* not known to be on another machine yet\. Earlier backups .* stay on/)
})

test('a backup that has lost its schedule is not green, unless another machine runs it', () => {
  const of = (fields: Partial<CountedBackup>, ...more: Partial<SummaryInput>[]) => {
    const backups = [backup({ total: 3, elsewhere: 2 }, fields)]
    return amongFriends({}, { backups, intervals: new Map([['docs', 3_600_000]]) }, ...more)
  }
  assert.is(
    of({}),
    'warn: Your backup "docs" is no longer scheduled, so changes since 17:32 are not saved. ' +
      '> Schedule it again, or remove it.'
  )
  assert.match(of({}, { intervals: new Map() }), /^warn: .* has no schedule/, 'its states were brought back')
  assert.match(of({ source: undefined }), /^warn: .* no longer scheduled/, 'its machine was expelled')
  assert.match(of({ source: 'ann', atMs: at(14, 9) }, GONE), /^warn: .* has stopped running.* > Check ann/)
  assert.match(of({ source: 'ann', atMs: at(1, 9) }), /^warn: .* has stopped running/)
  assert.match(of({ source: 'ann', atMs: at(12, 9) }, ASLEEP), /^calm/)
  assert.match(of({}, schedule({})), /^calm/)
  assert.match(of({}, { intervals: new Map([['docs', undefined]]) }), /^calm/, 'it never had one')
  assert.match(of({}, { intervals: undefined }), /^calm/, 'the user may not see the schedules')
})

test('several backups share a sentence, unless one is weaker', () => {
  const photos = (copies: Copies) => backup(copies, { name: 'photos', atMs: at(14, 9, 5) })
  const docs = backup({ total: 3, elsewhere: 2 })
  assert.is(
    amongFriends({}, { backups: [docs, photos({ total: 3, elsewhere: 2 })] }),
    'calm: Each of your two backups is on two other machines. The oldest is of 09:05 yesterday.'
  )
  assert.match(
    amongFriends(short(2), ASLEEP, { backups: [docs, photos({ total: 2, elsewhere: 1 })] }),
    /^busy: Your backup "photos" of 09:05 yesterday is on one other machine/
  )
  assert.match(amongFriends({}, { backups: [{ ...docs, source: 'ann' }] }), 'is on two machines besides ann.')
})

test('a backup that has stopped is red although its last state is safe', () => {
  const of = (fields: Partial<ScheduleState>, status = {}) =>
    amongFriends(status, has(3, 2), schedule(fields))
  assert.is(
    of({ failures: 3, isOverdue: true }),
    'bad: Your backup "docs" has failed. Last success: 1 Feb. > See why, and run it again.'
  )
  assert.match(of({ isOverdue: true }), /^bad: Your backup "docs" is overdue/)
  assert.match(of({ isOverdue: true, isRunning: true }), /^busy: Your backup "docs" is running/)
  assert.match(of({ isOverdue: true, isPaused: true }), /^warn: Your backup "docs" is paused/)
  assert.match(of({ hasFailedTestRestore: true }), /^bad: A test restore/)
  assert.match(of({}, quota(0.95e9)), /^warn: 950 MB of 1\.0 GB are used/)
  assert.match(of({ failures: 1 }, quota(1e9)), /^bad: Nothing new can be saved.* > Remove old states/)
  const damaged = { schedules: undefined, hasDamagedSchedule: true }
  assert.match(amongFriends({}, damaged), /^bad: A schedule cannot be read/)
  assert.match(amongFriends({}, { schedules: undefined }), /^unknown: It is not known whether/)
  assert.match(
    amongFriends(short(1), ASLEEP, has(1, 0), schedule({ isOverdue: true })),
    /^bad: .* not reached another machine.* > Leave this machine on while ann or cat is online\.$/
  )
})

test('a missing quorum is red only if waiting for the sleepers cannot end it', () => {
  assert.is(textOf(problem({}), ASLEEP), 'busy: Some changes have to wait for ann or cat.')
  assert.match(textOf(problem({}), GONE), /^bad: .* > Switch ann and cat on\./)
  assert.match(textOf({ ...problem({}), isExcluded: true }, GONE), /^bad: .* > Ask for a new invite/)
  assert.is(summarize(inputOf({ blocks: 0 }, { peers: peersOf({}) }))[0].title, 'Add 2 more machines')
})

test('in every combination of states, red has an action, green is earned, and no hidden name appears', () => {
  const statuses = [
    {},
    short(1),
    short(2),
    { verdict: 'lost' as const },
    problem({}),
    problem({ problem: 'fork' })
  ]
  const locked = (copies: Copies | undefined) => ({ backups: [backup(copies, { name: undefined })] })
  const backups = [{}, { backups: undefined }, locked(undefined), has(0, 0), has(1, 0), has(2, 1), has(3, 2)]
  const schedules = [{}, schedule({ name: CIPHERTEXT, failures: 1 }), schedule({ isOverdue: true })]
  const kinds = [{}, FRIENDS, { ...FRIENDS, ...quota(1e9) }]
  const inputs = kinds
    .flatMap((kind) => statuses.map((status) => inputOf({ ...kind, ...status })))
    .flatMap((input) => [ALL_ON, ASLEEP, GONE, ALONE, FULL].map((peers) => ({ ...input, ...peers })))
    .flatMap((input) => backups.map((fields) => ({ ...input, ...fields })))
    .flatMap((input) => schedules.map((fields) => ({ ...input, ...fields })))
  for (const input of inputs) {
    const [summary] = summarize(input)
    const { tone, text, action } = summary
    const shown = JSON.stringify(summary)
    assert.not.match(shown, /encrypted:|undefined|NaN| {2}| \.|quorum|block/)
    assert.ok(text.length + (action?.text.length ?? 0) < 220, shown)
    assert.ok(tone !== 'bad' || action !== undefined, shown)
    const isStopped = input.schedules?.some(({ failures, isOverdue }) => failures > 0 || isOverdue)
    if (isStopped) assert.is(tone, 'bad', shown)
    const isShort = input.backups?.some(({ copies }) => copies?.total !== 3) ?? true
    if (isShort || input.status.verdict === 'lost') assert.is.not(tone, 'calm', shown)
  }
})

test('the diagnosis has neither ciphertext nor internal names, and no line twice', () => {
  const [name, command] = ['.cairn-claims-783a', 'cairn ref recover .cairn-claims-783a']
  const claims = { name, command, message: `the states of a backup: no quorum, run: ${command}` }
  assert.equal(problemLines([{}, {}, claims].flatMap((fields) => problem(fields).nameProblems ?? [])), [
    { text: 'an encrypted name: no quorum, run: ', command: 'cairn recover' },
    { text: 'the states of a backup: no quorum, run: ', command: 'cairn recover' }
  ])
})

test('the diagnosis advises no recovery while the sleepers can bring the quorum back', () => {
  const problems = [{}, { title: 'photos' }].flatMap((fields) => problem(fields).nameProblems ?? [])
  const absent = (state: 'asleep' | 'gone') =>
    ['ann', 'cat'].map((name) => ({ peer: name, name, state, goneInMs: 0 })) as NodeStatus['absent']
  const text =
    'an encrypted name and photos: no quorum until ann or cat wakes. Wait, or expel one that is lost.'
  assert.equal(problemLines(problems, absent('asleep')), [{ text, command: '' }])
  assert.is(problemLines(problems, absent('gone'))[0]?.command, 'cairn recover')
})

test('copies count as elsewhere only if each block has them', () => {
  const count = (byCopies: number[], holders: Record<string, number>) =>
    copiesByCount(backup(undefined), {
      blocks: 10,
      wanted: 3,
      byCopies,
      holders: Object.entries(holders).map(([peer, blocks]) => ({ peer, blocks }))
    } as DagStatus)
  assert.equal(count([0, 0, 0, 10], { me: 7, a: 8, b: 8, c: 7 }), { total: 3, elsewhere: 2 })
  assert.equal(count([0, 0, 10, 0], { a: 10, b: 10 }), { total: 2, elsewhere: 2 })
  assert.equal(count([0, 1, 0, 9], { me: 10, a: 9, b: 9 }), { total: 1, elsewhere: 0 })
  assert.equal(count([0, 4, 6, 0], { me: 6, a: 10 }), { total: 1, elsewhere: 1 })

  const bound = (...args: Parameters<typeof inputOf>) => copiesByNetwork(backup(undefined), inputOf(...args))
  assert.equal(bound({}, { peers: peersOf({ a: 'on', b: 'on', c: 'on' }, 0) }), { total: 3, elsewhere: 3 })
  assert.equal(bound({ verdict: 'at-risk', areBlocksHealthy: true }, ASLEEP), { total: 3, elsewhere: 2 })
  assert.is(bound({ verdict: 'at-risk' }, ASLEEP), undefined)
  assert.equal(bound(short(2), ASLEEP), { total: 2, elsewhere: 1, isBound: true })
  assert.equal([bound(short(2), GONE), bound(short(1), ASLEEP)], [undefined, undefined])
})

test('the latest state is that of the name, unless a later one waits for its quorum', () => {
  const atMs = Date.UTC(2027, 1, 15, 12)
  const report = encodeField('backupReport', {
    root: `${cidOf(1)}`,
    atMs,
    unread: 2,
    hidden: 0,
    allowShrink: false
  })
  const ref = (name: string) => ({ name, root: cidOf(1), metadata: { backup: report } }) as unknown as Ref
  const pin = (time: string, n: number) => ({ name: `docs@${time}`, root: cidOf(n) }) as Pin
  const latest = (status: Partial<NodeStatus>, refs: Ref[], pins: Pin[]) =>
    latestBackups({ refs, pins }, inputOf(status), atMs + 7_200_000).map(({ name, root }) => [name, root])
  const earlier = [pin('2027-02-14T120000', 0), pin('2027-02-15T115900', 1), pin('2099-01-01T000000', 9)]
  assert.equal(latest(FRIENDS, [ref('docs')], earlier), [['docs', cidOf(1)]])
  assert.equal(latest(FRIENDS, [ref('docs')], [pin('2027-02-15T130000', 2), ...earlier]), [
    ['docs', cidOf(2)]
  ])
  assert.equal(latest(FRIENDS, [ref(CIPHERTEXT)], []), [[undefined, cidOf(1)]])
  assert.equal(latest({}, [ref(CIPHERTEXT)], []), [], "in a private network it is another person's")
})

test.run()

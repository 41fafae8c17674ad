/**
 * One network under one rule: an idle week without data, the first backups, the days of the story, and a
 * restore of every folder. scripts/bench/README.md describes the scale and what it hides.
 */
import { isDeepStrictEqual } from 'node:util'
import { storedBlocks } from '../../../test/simulation/oracle/stored-blocks.ts'
import type { Host } from '../../../test/simulation/scenario/host.ts'
import {
  formFriendsNetwork,
  join,
  untilConnected,
  untilOffline
} from '../../../test/simulation/scenario/network.ts'
import { MINUTE, SECOND, type Simulation } from '../../../test/simulation/scenario/simulate.ts'
import {
  HOURS_PER_DAY,
  HOURS_PER_WEEK,
  hourOfSession,
  isLaptop,
  isOn,
  type Member,
  type Story
} from './calendar.ts'
import { Clock } from './clock.ts'
import { COPIES, fullnessOf, retainedBlocks, type Usage, usageOf, usageText } from './disks.ts'
import { locksOn } from './locks.ts'
import { type Repair, RepairWatch } from './loss.ts'
import { bytesBetween, type Cost, costOf, FOLDER } from './meter.ts'
import { type Outcome, Person, STATES_RETAINED, type State } from './person.ts'
import type { Rule } from './rules.ts'

/** 500 GB at 20 Mbit/s. */
const SENDING_HOURS = 56
const QUOTA_SHARE = 0.6
/** The setup and the final restores are not timed. */
const FAST_BITS_PER_SECOND = 100e6
const LATENCY_MS = 10

export interface Setting {
  readonly members: readonly Member[]
  readonly rule: Rule
  readonly story: Story
  /** The files of each person. One of them changes before each backup. */
  readonly files: number
  readonly fileBytes: number
  readonly hourSeconds: number
  /** Whether the laptops are behind routers, which can be punched. */
  readonly hasNat: boolean
  log(line: string): void
}

export interface Backup extends Outcome {
  readonly person: string
  readonly hour: number
  readonly changedBytes: number
  /** The work of the person's own machine. */
  readonly cost: Cost
}

export interface Year {
  readonly story: Story
  readonly idleWeekBytes: number
  readonly weekBytes: readonly number[]
  readonly backups: readonly Backup[]
  readonly states: readonly State[]
  readonly afterHoliday: Usage | undefined
  readonly atEnd: Usage
  readonly repair: Repair | undefined
  /** The people whose final restore has failed, or differs from their last backup. */
  readonly unrestored: readonly string[]
  /** The share by which commands have prolonged the played time. */
  readonly overtime: number
}

export function playYear(sim: Simulation, setting: Setting): Promise<Year> {
  return new Run(sim, setting).play()
}

class Run {
  readonly #sim: Simulation
  readonly #setting: Setting
  readonly #capacity: number
  readonly #bytesPerHour: number
  readonly #flags: string
  readonly #hosts: Map<Member, Host>
  readonly #people = new Map<Member, Person>()
  /** The start, backup or shutdown that each machine is busy with. */
  readonly #commands = new Map<Member, Promise<void>>()
  readonly #switchedOff = new Set<Member>()
  readonly #backups: Backup[] = []
  readonly #phrases = new Map<Member, string>()
  #lostKeys: string[] = []
  #repair: RepairWatch | undefined

  constructor(sim: Simulation, setting: Setting) {
    const { members, files, fileBytes, rule } = setting
    this.#sim = sim
    this.#setting = setting
    const retainedBytes = (files + STATES_RETAINED - 1) * fileBytes
    this.#capacity = Math.round((COPIES * retainedBytes) / QUOTA_SHARE)
    this.#bytesPerHour = (files * fileBytes) / SENDING_HOURS
    this.#flags = `--capacity ${this.#capacity} ${rule.flags}`.trim()
    this.#hosts = new Map(members.map((member) => [member, this.#newHost(member)]))
  }

  async play(): Promise<Year> {
    const { story, hourSeconds } = this.#setting
    const hosts = [...this.#hosts.values()]
    await formFriendsNetwork(
      this.#sim,
      hosts.map((host) => [host, this.#flags])
    )
    const idleWeekBytes = await this.#playIdleWeek()
    await this.#makeFirstBackups()
    const clock = this.#startClock()
    const weekBytes: number[] = []
    let afterHoliday: Usage | undefined
    let bytes = bytesBetween(this.#sim.hosts)
    while (clock.hour < story.days * HOURS_PER_DAY) {
      await this.#playHour(clock)
      if (clock.hour === story.census * HOURS_PER_DAY) afterHoliday = this.#usage()
      if (clock.hour % HOURS_PER_DAY === 0) this.#logDay(clock, bytesBetween(this.#sim.hosts) - bytes)
      if (clock.hour % HOURS_PER_WEEK !== 0) continue
      weekBytes.push(bytesBetween(this.#sim.hosts) - bytes)
      bytes = bytesBetween(this.#sim.hosts)
    }
    const atEnd = this.#usage()
    return {
      story,
      idleWeekBytes,
      weekBytes,
      unrestored: await this.#restoreAll(),
      backups: this.#backups,
      states: [...this.#people.values()].flatMap(({ states }) => states),
      afterHoliday,
      atEnd,
      repair: this.#repair?.result(this.#bytesPerHour),
      overtime: clock.overtimeMs / (clock.hour * hourSeconds * SECOND)
    }
  }

  get #founder(): Host {
    return this.#sim.hosts[0]!
  }

  #newHost(member: Member, name = member.name): Host {
    const router = this.#setting.hasNat && isLaptop(member) ? this.#sim.router({ kind: 'cone' }) : undefined
    return this.#sim.host(name, { router, line: { latencyMs: LATENCY_MS } })
  }

  #startClock(): Clock {
    const { hourSeconds } = this.#setting
    for (const host of this.#hosts.values()) this.#scaleLine(host)
    return new Clock(this.#sim, hourSeconds, this.#bytesPerHour)
  }

  #scaleLine(host: Host): void {
    host.setLine({ bitsPerSecond: (8 * this.#bytesPerHour) / this.#setting.hourSeconds })
  }

  /** Runs a command beside the calendar, after the machine's previous one. */
  #run(member: Member, command: () => Promise<void>): void {
    const done = (this.#commands.get(member) ?? Promise.resolve()).then(command).then(() => {
      if (this.#commands.get(member) === done) this.#commands.delete(member)
    })
    this.#commands.set(member, done)
  }

  async #switchTo(clock: Clock, shouldBeOn: (member: Member) => boolean): Promise<void> {
    const leaving = [...this.#hosts].filter(([one]) => !shouldBeOn(one) && !this.#switchedOff.has(one))
    await clock.waitFor(leaving.map(([member]) => this.#commands.get(member)))
    for (const [member, host] of leaving) {
      this.#switchedOff.add(member)
      this.#run(member, () => host.shutDown())
      // Each jump discards the pending probes, so frequent jumps would hide that the machine is off.
      this.#run(member, () => untilOffline(this.#sim, this.#founder, [host]))
    }
    for (const member of this.#switchedOff) if (shouldBeOn(member)) this.#switchOn(member)
  }

  #switchOn(member: Member): void {
    this.#switchedOff.delete(member)
    this.#run(member, () => this.#hosts.get(member)!.start(`start ${this.#flags}`))
  }

  async #gatherOnFastLines(): Promise<void> {
    for (const host of this.#hosts.values()) host.setLine({ bitsPerSecond: FAST_BITS_PER_SECOND })
    for (const member of this.#switchedOff) this.#switchOn(member)
    await Promise.all(this.#commands.values())
    await untilConnected(this.#sim, [...this.#hosts.values()])
    await this.#sim.sleep(MINUTE / 2)
  }

  async #playIdleWeek(): Promise<number> {
    const clock = this.#startClock()
    const before = bytesBetween(this.#sim.hosts)
    while (clock.hour < HOURS_PER_WEEK) {
      await this.#switchTo(clock, (member) => hourOfSession(member, clock.hour) !== undefined)
      await clock.playHour(this.#commands)
    }
    const bytes = bytesBetween(this.#sim.hosts) - before
    this.#setting.log(`idle week: ${(bytes / 1e6).toFixed(1)} MB`)
    return bytes
  }

  async #makeFirstBackups(): Promise<void> {
    const sim = this.#sim
    for (const [member, host] of this.#hosts)
      if (member.backupAfter !== undefined) this.#people.set(member, new Person(host))
    for (const person of this.#people.values())
      for (let file = 0; file < this.#setting.files; file++)
        person.write(file, sim.random.bytes(this.#setting.fileBytes))
    await this.#gatherOnFastLines()
    for (const [member, person] of this.#people) {
      const { exit, problems } = await person.backUp(0)
      if (exit !== 0) throw new Error(`the first backup of ${person.name} exited with ${exit}: ${problems}`)
      this.#phrases.set(member, (await person.host.cairn('key phrase')).stdout)
    }
    await sim.sleep(MINUTE / 2)
  }

  async #playHour(clock: Clock): Promise<void> {
    const { story, members } = this.#setting
    const { hour } = clock
    const loser = members.find(({ losesDisk }) => losesDisk === true)!
    if (hour === story.loss * HOURS_PER_DAY) await this.#loseDisk(clock, loser)
    const isDue = hour >= story.replacement * HOURS_PER_DAY && hourOfSession(loser, hour) === 0
    if (isDue && !this.#hosts.has(loser)) await clock.waitFor([this.#replace(loser)])
    await this.#switchTo(clock, (member) => isOn(member, story, hour))
    for (const [member, person] of this.#people) {
      const isTime = isOn(member, story, hour) && hourOfSession(member, hour) === member.backupAfter
      if (isTime && this.#hosts.has(member)) this.#run(member, () => this.#backUp(person, hour))
    }
    if (!this.#hosts.has(loser)) this.#watchRepair(clock, loser)
    await clock.playHour(this.#commands)
  }

  async #backUp(person: Person, hour: number): Promise<void> {
    const { random } = this.#sim
    person.write(random.below(this.#setting.files), random.bytes(this.#setting.fileBytes))
    person.noteExpiry(hour, locksOn(this.#founder))
    const running = person.backUp(hour)
    const cost = await costOf([person.host], () => running)
    const outcome = await running
    this.#backups.push({ ...outcome, person: person.name, hour, changedBytes: this.#setting.fileBytes, cost })
    for (const { title, expiredAt = hour, removedAt = hour } of person.states) {
      if (removedAt === hour && hour - expiredAt >= HOURS_PER_WEEK)
        this.#setting.log(`${title} is late: it expired on day ${Math.floor(expiredAt / HOURS_PER_DAY)}`)
    }
    if (cost.filesRead > 1) this.#setting.log(`the backup of ${person.name} has read ${cost.filesRead} files`)
    if (!outcome.isSaved)
      this.#setting.log(`the backup of ${person.name} exited with ${outcome.exit}: ${outcome.problems}`)
  }

  async #loseDisk(clock: Clock, member: Member): Promise<void> {
    await clock.waitFor([this.#commands.get(member)])
    const host = this.#hosts.get(member)!
    this.#lostKeys = [...storedBlocks(host.machine.disk).keys()]
    host.replaceDisk()
    this.#run(member, () => untilOffline(this.#sim, this.#founder, [host]))
    this.#hosts.delete(member)
    this.#switchedOff.delete(member)
  }

  #watchRepair({ hour, playedHours }: Clock, loser: Member): void {
    const { story, rule } = this.#setting
    let lastSeen = story.loss * HOURS_PER_DAY
    while (hourOfSession(loser, lastSeen - 1) === undefined) lastSeen--
    if (hour < lastSeen + rule.goneAfterHours || this.#repair?.blocksLeft === 0) return
    const blocks = retainedBlocks([...this.#hosts.values()], [...this.#people.values()])
    const online = [...this.#hosts.keys()].filter((one) => isOn(one, story, hour - 1)).map(({ name }) => name)
    this.#repair ??= new RepairWatch(this.#lostKeys, blocks, playedHours)
    this.#repair.record(blocks, playedHours, online)
    const left = this.#repair.blocksLeft
    if (left === 0) {
      const { hours, leastHours } = this.#repair.result(this.#bytesPerHour)
      this.#setting.log(`repair: done after ${hours} h; the bound is ${leastHours} h`)
    } else if (hour % HOURS_PER_DAY === 0) this.#setting.log(`repair: ${left} blocks left`)
  }

  /** The manual's steps. The files come from the harness, because a restore would span many jumps. */
  async #replace(member: Member): Promise<void> {
    const person = this.#people.get(member)!
    const host = this.#newHost(member, `${member.name}-new`)
    this.#scaleLine(host)
    host.writeFiles(FOLDER, Object.fromEntries(person.files))
    await join(host, this.#founder, this.#flags)
    // The key is restored even if the names of the lost machine cannot all be read now.
    const stdin = this.#phrases.get(member)
    const { exit, stderr } = await host.cairn('key recover', { stdin, exit: 'any', prints: /Key restored/ })
    if (exit !== 0) this.#setting.log(`key recover exited with ${exit}: ${stderr}`)
    const expulsion = await this.#founder.cairn(`expel ${member.name} --yes`, { exit: 'any' })
    if (expulsion.exit !== 0) this.#setting.log(`expel exited with ${expulsion.exit}: ${expulsion.stderr}`)
    person.host = host
    this.#hosts.set(member, host)
  }

  async #restoreAll(): Promise<string[]> {
    await this.#gatherOnFastLines()
    const unrestored: string[] = []
    for (const [member, { name, host, files }] of this.#people) {
      if (!this.#hosts.has(member)) continue
      const { exit, stderr } = await host.cairn(`restore ${name} --target /restored`, { exit: 'any' })
      if (exit === 0 && isDeepStrictEqual(host.readFiles('/restored'), Object.fromEntries(files))) continue
      this.#setting.log(`the restore of ${name} exited with ${exit}, and differs from the folder: ${stderr}`)
      unrestored.push(name)
    }
    return unrestored
  }

  #usage(): Usage {
    return usageOf([...this.#hosts.values()], [...this.#people.values()], this.#capacity)
  }

  #logDay({ hour, overtimeMs }: Clock, bytesOfWeek: number): void {
    const fullness = fullnessOf([...this.#hosts.values()], this.#capacity)
    const exits = this.#backups.filter((one) => one.hour >= hour - HOURS_PER_DAY).map(({ exit }) => exit)
    const parts = [
      `day ${hour / HOURS_PER_DAY}: ${(bytesOfWeek / 1e6).toFixed(1)} MB this week`,
      ...(hour % HOURS_PER_WEEK === 0 ? [`copies ${usageText(this.#usage())}`] : []),
      `disks ${fullness.map((share) => Math.round(100 * share)).join(' ')} %`,
      `exit codes ${exits.join(' ')}`,
      `overtime ${Math.round(overtimeMs / SECOND)} s`
    ]
    this.#setting.log(parts.join(', '))
  }
}

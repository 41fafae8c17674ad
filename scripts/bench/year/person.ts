/** One person's folder and backups, with the states that the commands have reported as saved and removed. */
import { posix } from 'node:path'
import { fileCallsOf } from '../../../test/simulation/machine/file-calls.ts'
import type { Host } from '../../../test/simulation/scenario/host.ts'
import { FOLDER } from './meter.ts'

export const STATES_KEPT = 7
/** The states that daily backups retain: those of the lock's days, the one before them, and the newest. */
export const STATES_RETAINED = 16
const FILES_PER_FOLDER = 50
/** Files are dated back, because a backup reads those of the last minute again the next time. */
const FILE_AGE_MS = 3_600_000
/** The exit codes of a saved backup: with all copies, and with fewer. */
const SAVED = [0, 6]

export interface State {
  readonly title: string
  readonly root: string
  readonly savedAt: number
  /** The hour of the first backup at which it had enough newer states, and no lock. */
  expiredAt?: number
  removedAt?: number
}

export interface Outcome {
  readonly exit: number
  readonly isSaved: boolean
  /** Its errors and warnings. */
  readonly problems: string
}

export class Person {
  readonly name: string
  /** Oldest first. */
  readonly states: State[] = []
  readonly files = new Map<string, Buffer>()
  host: Host

  constructor(host: Host) {
    this.name = host.name
    this.host = host
  }

  get retained(): State[] {
    return this.states.filter(({ removedAt }) => removedAt === undefined)
  }

  /** Leaves the other files in place, so that a backup need not read them. */
  write(number: number, content: Buffer): void {
    const path = `${Math.floor(number / FILES_PER_FOLDER)}/${number}`
    const calls = fileCallsOf(this.host)
    calls.mkdir(posix.dirname(`${FOLDER}/${path}`), { recursive: true })
    this.host.machine.clockOffsetMs -= FILE_AGE_MS
    calls.writeFile(`${FOLDER}/${path}`, content, { flush: true })
    this.host.machine.clockOffsetMs += FILE_AGE_MS
    this.files.set(path, content)
  }

  async backUp(hour: number): Promise<Outcome> {
    const line = `backup ${FOLDER} --name ${this.name} --encrypt --keep-last ${STATES_KEPT} --json`
    const { exit, stdout, stderr } = await this.host.cairn(line, { exit: 'any' })
    for (const text of stdout.split('\n').filter((one) => one !== '')) {
      const { title, root, pruned }: { title?: string; root: string; pruned?: string } = JSON.parse(text)
      if (title !== undefined) this.states.push({ title, root, savedAt: hour })
      for (const state of this.states) if (state.title === pruned) state.removedAt = hour
    }
    const problems = `${stdout}\n${stderr}`.split('\n').filter((one) => /"(error|warning)":/.test(one))
    return { exit, isSaved: SAVED.includes(exit), problems: problems.join(' ') }
  }

  /** Call before a backup, which then has to remove the states that have expired. */
  noteExpiry(hour: number, isLocked: (root: string) => boolean): void {
    for (const state of this.states.slice(0, -STATES_KEPT))
      if (state.removedAt === undefined && !isLocked(state.root)) state.expiredAt ??= hour
  }
}

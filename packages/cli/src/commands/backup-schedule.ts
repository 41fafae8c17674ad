/** `cairn backup schedule|unschedule`: the backups that a node runs in the background. */

import { resolve } from 'node:path'
import { createBackups, settingsText } from '@cairn/backup'
import { CairnError } from '@cairn/core'
import type { Command } from 'commander'
import { scheduleText } from '../output/backup-texts.ts'
import { duration, quoted, safe } from '../output/format.ts'
import { clusterHomes, hasNode, readRunning } from '../session/home.ts'
import type { Session } from '../session/session.ts'
import { prepareEncryption } from './backup-phrase.ts'
import { flagsOf } from './backup-run.ts'
import { COMMAND_ARG, mergeOptions } from './schedule-change.ts'

export async function schedule(session: Session, inputs: string[], command: Command): Promise<void> {
  const { home, out } = session
  const flags = flagsOf(command)
  const { name } = flags
  const isRunning = (await readRunning(home)) !== undefined
  let kept: string[] = []
  const saved = await createBackups(session).schedule(name, async (earlier) => {
    const { kept: keptOptions, ...options } = mergeOptions(earlier, inputs, flags)
    kept = keptOptions
    await checkHasNode(home)
    return {
      ...options,
      paths: options.isCommand ? inputs : inputs.map((input) => resolve(input)),
      timeZone: flags.timeZone ?? (flags.at === undefined ? earlier?.at?.timeZone : undefined),
      isRunning,
      prepareEncryption: (choice) => prepareEncryption(session, { ...choice, isRunning })
    }
  })
  const { earlier, settings, hidden, hasStates, waitMs, warning } = saved
  const { path, paths = [path], everyMs, at, args } = saved.schedule
  const isCommand = args.includes(COMMAND_ARG)
  const plan = { name, path, paths, everyMs, at }
  const what = `${paths.map(safe).join(isCommand ? ' ' : ', ')} ${scheduleText(plan)}`
  out.result({ ...plan, hidden }, () => `scheduled ${safe(name)}: ${what}`)
  if (warning !== undefined) out.warn(warning)
  if (kept.length > 0) out.info(`It keeps from the earlier schedule: ${kept.join(' ')}`)
  if (earlier?.at !== undefined && at === undefined) out.info('It no longer has a time of day (--at).')
  if (settingsText(settings) !== '') out.info(`It uses: ${settingsText(settings)}`)
  if (args.includes('--no-cache')) out.info('Each scheduled run reads all files (--no-cache).')
  if (settings.hidden !== true && !isCommand) {
    const examples = hidden.length === 0 ? '' : `, such as ${hidden.map(safe).join(', ')}`
    out[hidden.length === 0 ? 'info' : 'warn'](`hidden files are left out${examples}; --hidden includes them`)
  }
  const soonest = isRunning ? 'now' : 'when the node starts'
  const start = at === undefined ? soonest : `in ${duration(waitMs)}`
  const which = earlier === undefined && !hasStates ? 'first' : 'next'
  out.info(
    `The ${which} backup begins ${start}; see cairn backup ls.\n` +
      'Backups run only while the node does. To start it at boot: cairn service install'
  )
}

/** @throws CairnError BAD_REQUEST */
async function checkHasNode(home: string): Promise<void> {
  if (await hasNode(home)) return
  const [first] = await clusterHomes(home)
  if (first !== undefined) {
    throw new CairnError('BAD_REQUEST', `a schedule belongs to one node, and ${home} has a local cluster`, {
      hint: `add --home ${quoted(first.home)} to this command, and to the others for this backup`
    })
  }
  throw new CairnError('BAD_REQUEST', `a schedule needs a node, and ${home} has none`, {
    hint: "start one with cairn start, or give a node's data directory with --home"
  })
}

export async function unschedule(session: Session, name: string): Promise<void> {
  await createBackups(session).unschedule(name)
  session.out.result({ name, scheduled: false }, () => `unscheduled ${safe(name)}; its states are kept`)
}

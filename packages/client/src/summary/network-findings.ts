/** The sentences about this machine, about names that cannot be used, and about all stored data. */
import type { NameProblem } from '@cairn/blocks/api'
import { counted } from '@cairn/core'
import { leastCopies } from '../names/least-copies.ts'
import { isolatedCopies } from './backup-findings.ts'
import { isStuck, lostVoters } from './diagnosis.ts'
import {
  addMachine,
  goneMachines,
  hasSingleCopies,
  isAmongFriends,
  isIsolated,
  machinesText,
  namesOf,
  nextCopyOf,
  onlineMachines,
  sleepers,
  storingMachines
} from './machines.ts'
import type { Action, Network, Summary, SummaryInput } from './types.ts'
import { nameList, ONE_COPY, spelled } from './wording.ts'

function bad(title: string, text: string, action: string, subject: Action['subject'] = 'details'): Summary {
  return { tone: 'bad', title, text, action: { text: action, subject } }
}

/** Faults that make the rest of the status meaningless, or are the cause of what it reports. */
export function causeFindings(input: SummaryInput): Summary[] {
  const { status } = input
  if (status.isExcluded) {
    const text = 'The other machines no longer admit this one, so it cannot reach your data.'
    return [bad('This machine is locked out', text, 'Ask for a new invite, and join again.')]
  }
  if (status.clockProblem !== undefined)
    return [bad('The clock is wrong', 'Backups wait until it is right.', "Set this machine's date and time.")]
  return []
}

/** A laptop without a connection knows nothing of the others, so it must not report them as lost. */
export function isolationFinding(network: SummaryInput, areBackupsFailing: boolean): Summary | undefined {
  if (!isAmongFriends(network) || !isIsolated(network)) return undefined
  const title = 'No other machine is reachable'
  const { text, isOnlyHere } = isolatedCopies(network) ?? {
    text: 'Until one is, your data cannot be checked or copied. What was copied before stays where it is.',
    isOnlyHere: false
  }
  if (areBackupsFailing) return bad(title, text, "Check this machine's connection.", 'machines')
  const action = { text: "If others are on, check this machine's connection.", subject: 'machines' } as const
  return { tone: isOnlyHere ? 'warn' : 'unknown', title, text, action }
}

export function diskFindings({ status: { disks, usage } }: Network): Summary[] {
  const isBroken = disks.some(({ state }) => ['missing', 'failed', 'read-only'].includes(state))
  if (!isBroken && !usage.readOnly) return []
  const text = 'A disk of this machine is missing, or accepts no writes.'
  return [bad('A disk needs attention', text, 'Connect or replace it; the details name it.')]
}

/** Losses, forks and missing quorums. Among friends, the status lists only those of the user's own names. */
export function nameFindings(network: Network): Summary[] {
  const { verdict, nameProblems = [] } = network.status
  const findings: Summary[] = []
  if (verdict === 'lost') {
    const gone = nameList(namesOf(goneMachines(network)), 'and')
    const action =
      gone === ''
        ? 'Store it again, or remove it; the details name it.'
        : `Switch ${gone} on. If that is not possible, follow the details.`
    findings.push(bad('Some data is missing', 'Parts of it are on no machine that can be reached.', action))
  }
  if (nameProblems.some(({ problem }) => problem === 'fork')) {
    const text = 'Two machines have changed the same item in different ways.'
    findings.push(
      bad('Conflicting updates need a decision', text, 'Choose a version, as the details explain.')
    )
  }
  const blocked = nameProblems.filter(({ problem }) => problem === 'no-quorum')
  return blocked.length === 0 ? findings : [...findings, quorumFinding(network, blocked)]
}

function quorumFinding(network: Network, blocked: readonly NameProblem[]): Summary {
  const asleep = new Set(namesOf(sleepers(network)))
  const stuck = blocked.filter((one) => isStuck(one, asleep))
  if (stuck.length > 0) {
    const online = namesOf(onlineMachines(network))
    const offline = stuck.flatMap((one) => lostVoters(one, asleep)).filter((name) => !online.includes(name))
    if (offline.length === 0) {
      const text = 'Too many of the machines that manage it were restored or damaged.'
      return bad('Some data is unavailable', text, 'Follow the details.')
    }
    const names = nameList(offline, 'and')
    // A lockout or a lost relay has another remedy.
    const action = stuck.every(({ command }) => command.includes('recover'))
      ? `Switch ${names} on. After a permanent loss, follow the details.`
      : `Reconnect ${names}, as the details explain.`
    return bad('Some data is unavailable', 'Too many of the machines that manage it are offline.', action)
  }
  const awaited = blocked.flatMap(({ offline }) => offline.filter((name) => asleep.has(name)))
  const until = awaited.length > 0 ? `for ${nameList(awaited, 'or')}` : 'until the machines have caught up'
  return { tone: 'busy', title: 'Waiting for other machines', text: `Some changes have to wait ${until}.` }
}

/** The copies of everything that the network stores. */
export function storageFinding(input: SummaryInput): Summary {
  const { status, isEmpty = status.blocks === 0 } = input
  const { verdict, wanted, repairing } = status
  const storing = storingMachines(input).length
  if (isEmpty && verdict === 'healthy' && storing >= wanted) {
    const text = `Whatever you store is copied to ${machinesText(wanted)}.`
    return { tone: 'calm', title: 'Ready for your first files', text }
  }
  if (isEmpty && storing < wanted) {
    const present = storing === 0 ? 'none offers' : `only ${spelled(storing, 'offers', 'offer')}`
    const text = `Your data should be on ${machinesText(wanted)}, but ${present} space.`
    const title = `Add ${counted(wanted - storing, 'more machine')}`
    return { tone: 'warn', title, text, action: addMachine(input) }
  }
  if (verdict === 'healthy') {
    if (hasSingleCopies(input)) {
      const subject = wanted === 1 ? 'Data in this network' : 'Some data'
      const text = `${subject} is set to have one copy, and would not survive the loss of its disk.`
      return { tone: 'calm', title: ONE_COPY, text }
    }
    const text = 'All stored data has as many copies as it should.'
    return { tone: 'calm', title: 'Everything is safe', text }
  }
  if (repairing.blocks === 0) return uncounted(input)
  const copies = Math.max(1, leastCopies({ ...status, byCopies: status.byCopies.with(0, 0) }))
  const { text: next, action } = nextCopyOf(input, copies)
  const text = `Some data has only ${spelled(copies, 'copy', 'copies')}. ${next}`
  if (action === undefined) {
    const title = (status.etaSeconds ?? 0) > 0 ? 'Repairing' : 'Copies are missing'
    return { tone: copies === 1 ? 'warn' : 'busy', title, text }
  }
  if (copies === 1) return { tone: 'bad', title: 'Some data is at risk', text, action }
  return { tone: 'warn', title: 'Copies are missing', text, action }
}

/** No shortage is known, but the count is not complete. */
function uncounted(network: Network): Summary {
  const gone = nameList(namesOf(goneMachines(network)), 'and')
  if (network.status.wanted === 1 && gone !== '') {
    const text = 'Data has one copy in this network, and a machine is offline.'
    return bad('Some data may be unavailable', text, `Switch ${gone} on.`, 'machines')
  }
  const text = 'No copy is known to be missing, but the check is not complete.'
  return { tone: 'unknown', title: 'Checking your data', text }
}

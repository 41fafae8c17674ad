/**
 * The summary: one or two sentences that say whether the user's data is safe, for the web UI and for
 * `cairn status`. It is the most urgent of the findings, and never contains an encrypted or internal name.
 */
import { copyFindings, runFindings } from './backup-findings.ts'
import { hasSingleCopies, isAmongFriends } from './machines.ts'
import {
  causeFindings,
  diskFindings,
  isolationFinding,
  nameFindings,
  storageFinding
} from './network-findings.ts'
import type { Summary, SummaryInput } from './types.ts'

const URGENCY: readonly Summary['tone'][] = ['bad', 'warn', 'unknown', 'busy', 'calm']

const UNLISTED: Summary = {
  tone: 'unknown',
  title: 'Your backups could not be checked',
  text: 'Their list could not be read. The details say why.'
}

const NO_BACKUP: Summary = {
  tone: 'warn',
  title: 'No backup yet',
  text: 'Your folders are not protected until you back them up.',
  action: { text: 'Choose the folders to back up.', subject: 'backups' }
}

/** The summary, followed by the other things that the user must do. */
export function summarize(input: SummaryInput): [Summary, ...Summary[]] {
  const findings = findingsOf(input).sort((a, b) => URGENCY.indexOf(a.tone) - URGENCY.indexOf(b.tone))
  const [first, ...others] = findings as [Summary, ...Summary[]]
  return [first, ...others.filter(({ tone }) => tone === 'bad')]
}

/** Among findings of one tone, the earlier is the more useful. */
function findingsOf(input: SummaryInput): Summary[] {
  const causes = [...causeFindings(input), ...diskFindings(input)]
  if (input.status.isExcluded) return causes
  const runs = runFindings(input)
  const [failures, remarks] = [runs.filter(isRed), runs.filter((one) => !isRed(one))]
  const isolation = isolationFinding(input, failures.length > 0)
  if (isolation !== undefined) return [...causes, isolation, ...failures]
  const copies = input.backups === undefined ? [UNLISTED] : copyFindings(input)
  const ofBackups = [...failures, ...copies, ...remarks]
  const names = nameFindings(input)
  if (!isAmongFriends(input)) {
    const storage = storageFinding(input)
    // An incomplete count adds nothing to its cause.
    return [
      ...causes,
      ...ofBackups,
      ...names,
      ...(storage.tone === 'unknown' && names.length > 0 ? [] : [storage])
    ]
  }
  // The shortages in the network may all be other people's, and a backup needs no quorum.
  if (ofBackups.length > 0) return [...causes, ...ofBackups, ...names.filter(isRed)]
  return [...causes, ...names, withoutBackup(input)]
}

function withoutBackup(input: SummaryInput): Summary {
  const { usedBytes, bytes } = input.status.quota ?? {}
  const { isEmpty = usedBytes === 0 } = input
  const storage = storageFinding({ ...input, isEmpty })
  if (bytes === 0) return storage // a server that only relays
  if (isEmpty) return NO_BACKUP
  const title = storage.tone === 'calm' && !hasSingleCopies(input) ? 'Your files are safe' : storage.title
  return { ...storage, title, text: `${storage.text} You have no backup yet.` }
}

const isRed = ({ tone }: Summary): boolean => tone === 'bad'

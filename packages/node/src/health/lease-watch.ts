/**
 * Watch over this node's own lease in a public network (`core/src/seats/own-lease.ts`). It saves the time of
 * the last contact, and starts a loss check after a long gap. So does a new sibling, whose lease may have
 * expired before this node knew it.
 */
import { join } from 'node:path'
import { isLeaseRenewed, mayHaveLostLease, siblingRoundMs } from '@cairn/core'
import { attempt } from '../base/errors.ts'
import { readIfExists, writeAtomically } from '../base/files.ts'
import { serialQueue } from '../base/serial-queue.ts'
import type { Shell } from '../shell/shell.ts'
import type { LossCheck } from './loss-check.ts'
import type { LossMarker } from './loss-marker.ts'

const CONTACT_FILE = 'last-contact'

export interface LossDetection {
  marker: LossMarker
  check: LossCheck
}

interface Contact {
  atMs: number
  siblings: number
}

/** Undefined if the file is missing, damaged or of another version. */
async function readContact(path: string): Promise<Contact | undefined> {
  const [, atMs, siblings] = /^1 (\d+) (\d+)\n$/.exec(`${await readIfExists(path)}`) ?? []
  return atMs === undefined ? undefined : { atMs: Number(atMs), siblings: Number(siblings) }
}

function writeContact(path: string, { atMs, siblings }: Contact): Promise<void> {
  return writeAtomically(path, `1 ${atMs} ${siblings}\n`)
}

/** A new node has had no lease to lose, whereas a missing file would count as a gap of unknown length. */
export async function recordFirstContact({ network, home }: Pick<Shell, 'network' | 'home'>): Promise<void> {
  if (network.genesis !== undefined && home.identity.isNew)
    await writeContact(join(home.path, CONTACT_FILE), { atMs: Date.now(), siblings: 0 })
}

export function withLeaseWatch(
  shell: Pick<Shell, 'network' | 'home' | 'core' | 'during' | 'log' | 'usable'>,
  losses: LossDetection,
  { siblings, closed }: { siblings: { signers(): readonly unknown[] }; closed: Promise<unknown> }
): LossDetection {
  const rules = shell.network.genesis?.rules
  if (rules === undefined) return losses
  const path = join(shell.home.path, CONTACT_FILE)
  const [serial, everyMs] = [serialQueue(), siblingRoundMs(rules)]
  let isMarkerSet = false
  let saved: { contact: Contact | undefined } | undefined
  const update = async (): Promise<void> => {
    shell.usable()
    saved ??= { contact: await readContact(path) }
    const last = saved.contact
    const now = { atMs: Date.now(), siblings: siblings.signers().length }
    const inContact = isLeaseRenewed(shell.core)
    const isInDoubt = last?.siblings !== now.siblings || mayHaveLostLease(rules, last.atMs, now.atMs)
    // A check without contact may miss names, so another one follows when the contact is back.
    if (isInDoubt && (inContact || !isMarkerSet)) await losses.marker.set()
    isMarkerSet = isInDoubt && !inContact
    if (inContact && (isInDoubt || now.atMs - last.atMs >= everyMs / 2)) {
      await writeContact(path, now)
      saved.contact = now
    }
  }
  const check = () =>
    attempt(shell, 'cannot save the state of the lease', async () => {
      await shell.during(serial(update))
      return true
    })
  const timer = setInterval(check, everyMs).unref()
  void closed.then(() => clearInterval(timer))
  return {
    marker: { ...losses.marker, latestLoss: () => check().then(losses.marker.latestLoss) },
    async check(safety, outlook) {
      const isChecked = await check()
      const result = await losses.check(safety, outlook)
      if (isChecked || result.verdict !== 'healthy') return result
      return { ...result, verdict: 'at-risk', reason: `the lease was not checked: cannot update ${path}` }
    }
  }
}

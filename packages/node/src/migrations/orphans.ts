/**
 * Orphans: names and pins whose node was lost before it deposited its key, as nodes of version 0.1.0 never
 * do. Nobody can update them, so they are copied to this node. Only the user can say which node was theirs:
 * anyone can repeat an encrypted name under another key, and point it at other content.
 */
import { type LeaseRenewal, openLabel, openName, type RenewedOwner } from '@cairn/blocks'
import { CairnError, KEYS_BUCKET, type PeerId } from '@cairn/core'
import type { RefRecordView } from '../api/refs.ts'
import { pinOf } from '../claims/pin-record.ts'
import { isEscrow } from '../names/key-escrow.ts'
import type { Pins } from '../names/pins.ts'
import { refPages } from '../shell/ref-pages.ts'
import type { Shell } from '../shell/shell.ts'

type OrphansDeps = Pick<Shell, 'id' | 'refs' | 'secrets' | 'usable' | 'nameOf'>

/** Owners in a report. More than a few can only be forgeries. */
const OWNERS_MAX = 8
/** A network of that version had no more refs. */
const ORPHANS_MAX = 100_000

/** What a ref has in common with its copy. */
function keyOf(ref: RefRecordView): string {
  const pin = pinOf(ref)
  return pin === undefined ? ref.name : `${pin.root} ${pin.name}`
}

function summaryOf(shell: OrphansDeps, id: PeerId, refs: readonly RefRecordView[]): RenewedOwner {
  const pins = refs.filter((ref) => pinOf(ref) !== undefined).length
  return { id, name: shell.nameOf(id), names: refs.length - pins, pins }
}

async function isEncryptedWith(secret: Uint8Array, ref: RefRecordView): Promise<boolean> {
  const pin = pinOf(ref)
  if (pin === undefined) return (await openName(secret, ref.name)) !== undefined
  return pin.name !== undefined && (await openLabel(secret, pin.root, pin.name)) !== pin.name
}

/** Owners outside `known` of names and labels that this node can decrypt, and has no copy of. */
export async function findOrphans(shell: OrphansDeps, known: readonly PeerId[]): Promise<RenewedOwner[]> {
  const [secret] = await shell.secrets()
  if (secret === undefined) return []
  const isKnown = ({ owner }: RefRecordView) => owner === shell.id || known.includes(owner)
  const foreign: RefRecordView[] = []
  for await (const refs of refPages(shell.refs)) {
    for (const ref of refs)
      if (foreign.length < ORPHANS_MAX && !isKnown(ref) && (await isEncryptedWith(secret, ref)))
        foreign.push(ref)
  }
  if (foreign.length === 0) return []
  const uncopied = new Set(foreign.map(keyOf))
  for await (const refs of refPages(shell.refs))
    for (const ref of refs.filter(isKnown)) uncopied.delete(keyOf(ref))
  const orphans = foreign.filter((ref) => uncopied.has(keyOf(ref)))
  const byOwner = [...Map.groupBy(orphans, ({ owner }) => owner)].slice(0, OWNERS_MAX)
  return byOwner.map(([owner, refs]) => summaryOf(shell, owner, refs))
}

/** Copies the current state of an owner's names and pins, without their history. Overwrites nothing. */
export async function adoptOrphans(
  shell: OrphansDeps,
  pins: Pick<Pins, 'pinStored'>,
  owner: PeerId
): Promise<Pick<LeaseRenewal, 'owners' | 'failed'>> {
  const copied: RefRecordView[] = []
  const failed: LeaseRenewal['failed'] = []
  const orphans: RefRecordView[] = []
  for await (const refs of refPages(shell.refs, owner)) if (orphans.push(...refs) >= ORPHANS_MAX) break
  for (const ref of orphans) {
    if (ref.name === KEYS_BUCKET || isEscrow(ref)) continue
    const pin = pinOf(ref)
    try {
      if (pin === undefined) await copyName(shell, ref)
      else {
        const { root, name, replicas, lifetimeMs } = pin
        await pins.pinStored(root, { replicas, lifetimeMs, ...(name === undefined ? {} : { name }) })
      }
      copied.push(ref)
    } catch (error) {
      if (!CairnError.is(error)) throw error
      shell.usable()
      failed.push({ owner, name: ref.name, reason: error.message })
    }
  }
  return { owners: [summaryOf(shell, owner, copied)], failed }
}

async function copyName({ id, refs }: OrphansDeps, ref: RefRecordView): Promise<void> {
  const { name, root, replicas, lifetimeMs, keep, metadata } = ref
  const own = await refs.get({ owner: id, name }, { latest: true })
  if (own?.root !== undefined) {
    if ([own, ...own.history].some((state) => state.root?.equals(root))) return // an earlier run copied it
    throw new CairnError('REF_STALE', 'this node already has other content under that name')
  }
  await refs.set(name, { root, replicas, lifetimeMs, keep, metadata, ifSequence: own?.sequence ?? 0 })
}

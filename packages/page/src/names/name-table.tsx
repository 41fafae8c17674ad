/** The table of the names and pins of one section. */
import { type BucketUsage, createOpener, readNode } from '@cairn/blocks'
import { facetsOf, hasBucketHistory, lastEdit } from '@cairn/core'
import { Archive, Database, Lock, Network } from 'lucide'
import type { ComponentChildren } from 'preact'
import { downloadOf } from '../browser/browser.tsx'
import { useLoaded } from '../controls/action.tsx'
import { FileIcon, Icon } from '../controls/icon.tsx'
import { Empty, Loading } from '../controls/layout.tsx'
import { available } from '../controls/menu.tsx'
import { type Row, Table, type TableProps } from '../controls/table.tsx'
import { showHolders } from '../network/holders.tsx'
import { PAGE_ENTRIES, RAW_CODEC } from '../state/listing.ts'
import { hasMorePins, listed, lockedByWriter, type NameEntry, names, namesError } from '../state/names.ts'
import { encryptionKey, isOwner, node } from '../state/state.ts'
import { connected, reader } from '../state/unlock.ts'
import { hashOf, type Section } from '../text/route.ts'
import { downloadRoots } from './download.ts'
import { shareAction } from './links.tsx'
import { nameActions } from './name-actions.tsx'
import { UnlockBanner } from './unlock.tsx'

/** Rows whose type and size are requested. Each costs a block, and a quorum read or a first count. */
const INSPECTED_MAX = 100
/** How far a busy bucket's size may lag, ms. */
const MEASURE_MS = 60_000

const NOTHING_READABLE = <Empty icon={Lock} title="Nothing here that this browser can read" />

interface Details {
  isFolder: boolean
  isEncrypted: boolean
  usage: BucketUsage | undefined
  /** Bytes of the files in an encrypted tree, which the nodes know only as it is stored. */
  plainBytes: number | undefined
}

export type NameRow = NameEntry & Row & Partial<Details>

interface Props extends Pick<TableProps<NameRow>, 'empty' | 'columns' | 'dateHeading'> {
  section: Section
  remarkOf?(entry: NameEntry & Pick<NameRow, 'usage'>): ComponentChildren
}

/** What cannot be read, as without a quorum or a key, stays unknown. Opening the row shows the reason. */
async function inspect({ root, ref, bytes }: NameEntry, signal: AbortSignal): Promise<Partial<Details>> {
  if (root.code === RAW_CODEC) return { isFolder: false, isEncrypted: false }
  const client = connected(reader)
  const typeOfRoot = client
    .getBlock(root, { signal, decrypt: true })
    .then((block) => readNode(root, block).type)
  const measure = async () => {
    if (ref === undefined || ref.owner !== node.value?.network.owner) return undefined
    if (!isOwner.value || bytes !== undefined) return undefined
    // A renamed or restored name has no such field, and the root of an encrypted bucket may be unreadable.
    const isBucket = hasBucketHistory(facetsOf(ref.metadata)) || (await typeOfRoot) === 'bucket'
    return isBucket ? await client.bucket(ref.name).usage({ signal }) : undefined
  }
  const secrets = encryptionKey.value === undefined ? [] : [encryptionKey.value]
  const opener = createOpener((cid) => client.getBlock(cid, { signal }), secrets)
  const results = await Promise.allSettled([
    secrets.length > 0 && opener.head(root).then((head) => ({ plainBytes: head?.size })),
    client.content.isEncrypted(root, { signal }).then((isEncrypted) => ({ isEncrypted })),
    typeOfRoot.then((type) => ({ isFolder: type !== 'file' })),
    measure().then((usage) => ({ usage }))
  ])
  return Object.assign({}, ...results.map((result) => result.status === 'fulfilled' && result.value))
}

/** Changes when a name gets another root as a whole, and only now and then while it is written by key. */
function versionOf({ key, root, ref, putMs = 0 }: NameEntry): string {
  const isEdited = ref !== undefined && lastEdit(ref).timeMs > 0
  return `${key} ${isEdited ? Math.floor(putMs / MEASURE_MS) : root}`
}

/** A renamed or restored folder has lost the time of its last edit, and shows that of its arrival. */
const replacedMsOf = ({ ref }: NameEntry): number | undefined =>
  facetsOf(ref?.metadata).replaced?.timeMs || undefined

/** Until the type is known, a name with an extension is taken for a file. */
const mayBeFolder = ({ root, name }: NameEntry): boolean =>
  root.code !== RAW_CODEC && !/\.\w{1,5}$/.test(name)

export function NameTable({ section, remarkOf, ...table }: Props) {
  const entries = listed.value.filter((entry) => entry.section === section)
  const inspected = entries.slice(0, INSPECTED_MAX)
  const { value: details } = useLoaded(
    async (signal) =>
      new Map(
        await Promise.all(inspected.map(async (one) => [one.key, await inspect(one, signal)] as const))
      ),
    [reader.value, isOwner.value, node.value?.id, inspected.map(versionOf).join()]
  )
  if (names.value === undefined) return namesError.value === undefined ? <Loading /> : null
  const rows = entries.map((entry): NameRow => {
    const known = { isFolder: mayBeFolder(entry), ...details?.get(entry.key) }
    return {
      ...entry,
      ...known,
      isUnnamed: entry.pin !== undefined && !entry.pin.name,
      href: hashOf(entry.route),
      icon: iconOf(section, { ...entry, ...known }),
      size: known.plainBytes ?? entry.bytes ?? known.usage?.bytes,
      modifiedMs: entry.putMs ?? replacedMsOf(entry),
      remark: remarkOf?.({ ...entry, usage: known.usage })
    }
  })
  const actionsOf = (some: readonly NameRow[]) => {
    const only = some.length === 1 && some[0]
    return available(
      downloadOf(some, () => downloadRoots(some)),
      only &&
        only.isEncrypted !== undefined &&
        shareAction({ root: only.root, path: [], rootName: only.name, isEncrypted: only.isEncrypted }),
      only && { label: 'Show copies', icon: Network, run: () => showHolders(only) },
      ...nameActions(some)
    )
  }
  const isLocked = lockedByWriter.value.size > 0
  return (
    <>
      <Table
        {...table}
        empty={isLocked ? NOTHING_READABLE : table.empty}
        rows={rows}
        pageRows={PAGE_ENTRIES}
        actionsOf={actionsOf}
      />
      {isLocked && <UnlockBanner />}
      {section === 'Files' && hasMorePins.value && (
        <p class="soft small">There are too many items to show them all, here and among the share links.</p>
      )}
    </>
  )
}

function iconOf(section: Section, { name, isEncrypted, isFolder }: NameEntry & Partial<Details>) {
  if (isEncrypted) return <Icon of={Lock} tone="kind-locked" />
  if (section === 'Files') return <FileIcon name={name} type={isFolder ? 'directory' : 'file'} />
  return <Icon of={section === 'Buckets' ? Database : Archive} tone="kind-directory" />
}

/** Sharing: the dialog that creates an expiring link. */
import type { CreatedLink } from '@cairn/client'
import { reachText } from '@cairn/core'
import { Link } from 'lucide'
import { useState } from 'preact/hooks'
import type { Fields } from '../controls/action.tsx'
import { Copyable } from '../controls/copyable.tsx'
import { Dialog, openDialog } from '../controls/dialog.tsx'
import type { Action } from '../controls/menu.tsx'
import type { Cid } from '../state/listing.ts'
import { loadNames } from '../state/names.ts'
import { encryptionKey, mayPut } from '../state/state.ts'
import { connected, reader } from '../state/unlock.ts'
import { printable } from '../text/printable.ts'
import { moment } from '../text/times.ts'
import { sentence } from '../text/verdict.ts'

export const DAY_MS = 86_400_000
const LIFETIMES_MS = { '1 hour': DAY_MS / 24, '1 day': DAY_MS, '1 week': 7 * DAY_MS, '30 days': 30 * DAY_MS }

interface Target {
  root: Cid
  path: readonly string[]
  rootName: string
  isEncrypted: boolean
}

/** A link is a new pin, so it needs the right to store. */
export function shareAction(target: Target): Action | false {
  const isPossible = mayPut.value && (!target.isEncrypted || encryptionKey.value !== undefined)
  return isPossible && { label: 'Share', icon: Link, run: () => openDialog(<Share {...target} />) }
}

function Share({ root, path, rootName }: Target) {
  const [link, setLink] = useState<CreatedLink>()
  const heading = `Share "${path.at(-1) ?? rootName}"`
  const create = async (field: Fields) => {
    const options = { title: [rootName, ...path].join('/'), lifetimeMs: Number(field('lifetime')) }
    setLink(await connected(reader).link([root, ...path].join('/'), options))
    await loadNames()
    return 'stay'
  }
  if (link !== undefined) {
    const warning = [reachText(link.url), link.warning].filter(Boolean).join(' ')
    return (
      <Dialog title={heading}>
        <Copyable label="Link" text={link.url} />
        <p class="soft">Valid until {moment(link.untilMs)}. You can revoke it under Access.</p>
        {warning !== '' && <p class="warn small">{printable(sentence(warning))}</p>}
      </Dialog>
    )
  }
  return (
    <Dialog title={heading} action="Create link" submit={create}>
      <p>Anyone with the link can view and download this as it is now, and nothing else.</p>
      <label>
        Expires after
        <select name="lifetime">
          {Object.entries(LIFETIMES_MS).map(([label, ms]) => (
            <option key={label} value={ms} selected={label === '1 week'}>
              {label}
            </option>
          ))}
        </select>
      </label>
    </Dialog>
  )
}

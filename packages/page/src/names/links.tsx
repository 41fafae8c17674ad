/** Sharing: the dialog that creates an expiring link. */
import { Link } from 'lucide'
import { useState } from 'preact/hooks'
import { Copyable } from '../controls/copyable.tsx'
import { Dialog, openDialog } from '../controls/dialog.tsx'
import type { Action } from '../controls/menu.tsx'
import { linkTo } from '../state/links.ts'
import type { Cid } from '../state/listing.ts'
import { moment } from '../text/times.ts'

export const DAY_MS = 86_400_000
const LIFETIMES_MS = { '1 hour': DAY_MS / 24, '1 day': DAY_MS, '1 week': 7 * DAY_MS, '30 days': 30 * DAY_MS }

/** @param rootName the name of `root` */
export function shareAction(root: Cid, path: readonly string[], rootName: string): Action {
  const run = () => openDialog(<Share root={root} path={path} rootName={rootName} />)
  return { label: 'Share', icon: Link, run }
}

function Share({ root, path, rootName }: { root: Cid; path: readonly string[]; rootName: string }) {
  const [link, setLink] = useState<{ url: string; untilMs: number }>()
  const heading = `Share "${path.at(-1) ?? rootName}"`
  const create = async (lifetimeMs: number) => {
    const url = await linkTo(root, path, { title: [rootName, ...path].join('/'), lifetimeMs })
    setLink({ url, untilMs: Date.now() + lifetimeMs })
    return 'stay'
  }
  if (link !== undefined) {
    const isLocal = /^(127\.|localhost$|\[::1\]$)/.test(location.hostname)
    return (
      <Dialog title={heading}>
        <Copyable label="Link" text={link.url} />
        <p class="soft">
          Valid until {moment(link.untilMs)}
          {isLocal && ', on this computer only'}. You can revoke it under Access.
        </p>
      </Dialog>
    )
  }
  return (
    <Dialog title={heading} action="Create link" submit={(field) => create(Number(field('lifetime')))}>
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

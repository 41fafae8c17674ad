/** What of a path on disk becomes a tree, and what the person who typed the command is told of the rest. */
import type { BigIntStats } from 'node:fs'
import { basename } from 'node:path'
import type { LeftOut, WalkPathOptions } from '@cairn/blocks/fs'
import { plural, safe } from '../output/format.ts'
import type { Output } from '../output/output.ts'
import { IGNORE_FILE, ignoring } from './ignore-rules.ts'

export interface SelectionFlags {
  hidden?: boolean
  exclude?: string[]
  preserve?: boolean
  strict?: boolean
}

export interface Unread {
  readonly path: string
  readonly why: string
}

export interface FileSelection {
  /** The options for `walkPath`. */
  readonly how: WalkPathOptions
  /** What vanished or could not be read. Only the first are named. */
  readonly unread: readonly Unread[]
  /**
   * Says what was left out, what could not be read, and which modes were dropped. Call it once the walk is
   * over.
   */
  tell(out: Output): void
}

/** How many names are told one by one. For the others only their number is told. */
const LEFT_OUT_NAMED_MAX = 5
const UNREAD_NAMED_MAX = 20
/** How many are remembered for `--json`, at some 200 bytes each. */
const UNREAD_MAX = 100_000

export function selectFiles({
  hidden = false,
  exclude = [],
  preserve = false,
  strict = false
}: SelectionFlags): FileSelection {
  const leftOut: LeftOut[] = []
  const unread: Unread[] = []
  let modes = 0
  const onUnread = (path: string, { message }: Error): void => {
    if (unread.length < UNREAD_MAX)
      unread.push({ path, why: message.replace(`${path}: `, '').replace(`${path} `, '') })
  }
  return {
    how: {
      hidden,
      preserve,
      ignores: ignoring(exclude),
      onLeftOut(item) {
        if (basename(item.path) !== IGNORE_FILE) leftOut.push(item)
      },
      onRead(_path, stats) {
        if (hasModeOfItsOwn(stats)) modes++
      },
      ...(strict ? {} : { onUnread })
    },
    unread,
    tell(out) {
      tellLeftOut(out, leftOut)
      if (modes > 0 && !preserve) {
        out.note(
          `the modes of ${plural(modes, 'file')} (private or executable) are not kept; --preserve keeps them`
        )
      }
      if (unread.length > 0) out.warn(unreadText(unread))
    }
  }
}

/** Whoever gets the file back would miss its mode: it can be run, or nobody else may read it. */
function hasModeOfItsOwn({ mode }: BigIntStats): boolean {
  return process.platform !== 'win32' && ((mode & 0o111n) !== 0n || (mode & 0o077n) === 0n)
}

function tellLeftOut(out: Output, leftOut: readonly LeftOut[]): void {
  if (leftOut.length === 0) return
  const hidden = leftOut.some(({ why }) => why === 'hidden')
  const named = leftOut.slice(0, LEFT_OUT_NAMED_MAX).map(({ path, why }) => `  ${safe(path)} (${why})`)
  const more = leftOut.length - named.length
  const advice = hidden ? '; --hidden takes hidden ones' : ''
  out.note(
    [
      `left out ${plural(leftOut.length, 'entry', 'entries')}${advice}:`,
      ...named,
      ...(more > 0 ? [`  and ${more} more`] : [])
    ].join('\n')
  )
}

function unreadText(unread: readonly Unread[]): string {
  const named = unread.slice(0, UNREAD_NAMED_MAX).map(({ path, why }) => `  ${safe(path)}: ${safe(why)}`)
  const more = unread.length - named.length
  const what = `left out ${plural(unread.length, 'entry', 'entries')} that could not be read:`
  return [what, ...named, ...(more > 0 ? [`  and ${more} more`] : [])].join('\n')
}

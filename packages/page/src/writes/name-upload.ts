/** Uploads at the top level: under a free name, or in the place of a name's contents. */
import type { Client, PutResult } from '@cairn/client'
import { counted, sized } from '@cairn/core'
import { type NameEntry, names } from '../state/names.ts'
import { isOwner } from '../state/state.ts'
import type { Report } from '../state/tasks.ts'
import { connected, reader, writer } from '../state/unlock.ts'
import { type Dropped, findFreeName, freeName, stripTopFolder } from '../text/upload-names.ts'
import { createIfFree, fateOfReplaced, isNameTaken, replaceName } from './top-level.ts'
import { ATTEMPTS_MAX, ask, type Outcome, takenError, type Write } from './write.ts'

type PutOptions = NonNullable<Parameters<Client['put']>[1]> & { name: string }

/** Resolves once the user has unlocked or cancelled. */
type AskForPhrase = () => Promise<void>

/** If the wanted name is taken, also while the upload runs, it gets a number. */
export function uploadAsNew(wanted: string, dropped: readonly Dropped[], askForPhrase: AskForPhrase): Write {
  return async ({ report }) => {
    const { to, encrypt } = await writer(askForPhrase)
    if (!isOwner.value) {
      // A put-only token cannot create names, so its uploads become pins.
      const name = freeName(wanted, new Set(names.value?.map((entry) => entry.name)))
      return await send(to, dropped, { name, encrypt }, report)
    }
    for (let attempt = 1; attempt <= ATTEMPTS_MAX; attempt++) {
      const name = await findFreeName(wanted, (one) => isNameTaken(one, { latest: attempt > 1 }))
      const outcome = await createIfFree(name, encrypt, (ifSequence) =>
        send(to, dropped, { name, encrypt, ref: { name, ifSequence } }, report)
      )
      if (outcome !== undefined) return outcome
    }
    throw takenError(wanted)
  }
}

export function uploadOver(entry: NameEntry, dropped: readonly Dropped[], askForPhrase: AskForPhrase): Write {
  const { name } = entry
  const what =
    dropped.length === 1 ? `the single file "${dropped[0]?.path}"` : counted(dropped.length, 'file')
  return async (user) => {
    const text = `It will contain only ${what}. ${fateOfReplaced()}`
    await ask(user, { title: `Replace everything in "${name}"?`, text, action: 'Replace' })
    // Without the option, an encrypted name stays encrypted, or refuses a browser that lacks its key.
    const encryption = (await writer(askForPhrase)).encrypt && { encrypt: true }
    return await replaceName(entry, user, (ifMatch) =>
      send(connected(reader), dropped, { name, ...encryption, ref: { name, ifMatch } }, user.report)
    )
  }
}

async function send(
  to: Client,
  dropped: readonly Dropped[],
  options: PutOptions,
  report: Report
): Promise<Outcome> {
  const { name } = options
  const total = dropped.reduce((sum, { file }) => sum + file.size, 0)
  const [first] = dropped
  const isFile = dropped.length === 1 && first !== undefined && !first.path.includes('/')
  const files = stripTopFolder(dropped).map(({ path, file }) => ({ path, content: file }))
  const upload = isFile ? to.put(first.file, options) : to.putDir(files, { ...options, total })
  for await (const { storedBytes: bytes } of upload.progress())
    report(`Uploading ${name}: ${sized(bytes)} of ${sized(total)}`, bytes / (total || 1))
  const { replicas, wanted }: PutResult = await upload
  const rest = replicas < wanted ? ` of ${wanted}. The other copies follow automatically` : ''
  return { text: `Stored ${name} on ${counted(replicas, 'node')}${rest}.` }
}

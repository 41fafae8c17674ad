/** A first backup that the user interrupts. Its partial state must be restorable. */
import type { NodeStatus } from '@cairn/client'
import { createRandom } from '../machine/random.ts'
import { isVersionOf } from '../oracle/history.ts'
import { Violation } from '../oracle/violation.ts'
import type { Files, Host } from '../scenario/host.ts'
import { tryCommand } from './commands.ts'
import { download, isSaved, send } from './folders.ts'
import { rowsOf } from './json-rows.ts'
import { isEverybodyOn } from './run.ts'
import { updateFolder } from './update-folder.ts'
import { mustSucceed, type Writer, wordOf } from './write.ts'

/** A run saves a partial state once it has read 16 MiB. Equal files take the space of one. */
const FILES = 80
const FILE_BYTES = 512 * 1024
const FILES_BEFORE_INTERRUPTION = 36

export async function interruptBackup(writer: Writer): Promise<void> {
  const { run, host, label } = writer
  const name = wordOf(writer)
  const bytes = createRandom(label).bytes(FILE_BYTES)
  const files: Files = Object.fromEntries(Array.from({ length: FILES }, (_, i) => [`copy${i}`, bytes]))
  const content = { files, isEncrypted: run.network.encrypts }
  updateFolder(host, `/${name}`, files)
  run.oracle.beginUpload({ label, content })
  run.otherBackups.add(name)

  const command = `backup /${name} --name ${name}`
  await interrupt(writer, `${command}${content.isEncrypted ? ' --encrypt' : ' --no-encrypt'}`, name)
  await checkPartial(writer, name, bytes)
  if (createRandom(`${label} goes on`).below(2) === 0) return

  const { exit, rows } = await send(
    writer,
    `${command}${content.isEncrypted ? '' : ' --no-encrypt'}`,
    content
  )
  const title = rows.find((row) => 'title' in row)?.title
  if (!isSaved(exit) || title === undefined) return
  const read = mustSucceed(run) ? await download(run, host, title) : undefined
  if (read !== undefined && (typeof read === 'string' || !isVersionOf({ label, content }, read.files)))
    throw new Violation('retained data stays', `the continued backup ${name} differs from its folder`)
  const state = { type: 'backup state', label, name, title, source: title, content } as const
  run.oracle.ledger.add(state, { isRecordReplicated: isEverybodyOn(run) })
}

/** Such a folder is first read in a dry run, which stores nothing that a partial state could keep. */
async function mayExceedQuota(host: Host): Promise<boolean> {
  const { stdout } = await host.cairn('status --json', { exit: 'any' })
  const quota = rowsOf<Partial<NodeStatus>>(stdout)[0]?.quota
  return quota !== undefined && quota.bytes - (quota.usedBytes ?? 0) < FILES * FILE_BYTES
}

async function interrupt({ host }: Writer, line: string, folder: string): Promise<void> {
  let isDryRun = await mayExceedQuota(host)
  const read = new Set<string>()
  const interruption = Promise.withResolvers<void>()
  host.machine.onRead = (path) => {
    if (!path.startsWith(`/${folder}/`)) return
    read.add(path)
    if (isDryRun && read.size === FILES) {
      isDryRun = false
      read.clear()
    } else if (!isDryRun && read.size === FILES_BEFORE_INTERRUPTION) interruption.resolve()
  }
  try {
    await host.cairn(line, { exit: 'any', interruption: interruption.promise })
  } finally {
    delete host.machine.onRead
  }
}

async function checkPartial({ run, host }: Writer, name: string, bytes: Buffer): Promise<void> {
  const target = `/tmp/partial-${name}`
  const { exit, stderr } = await tryCommand(host, `restore ${name}@partial --target ${target}`)
  if (exit !== 0 && mustSucceed(run))
    throw new Violation('a sound network is available', `${name} has no partial state: ${stderr}`)
  const restored = exit === 0 ? Object.values(host.readFiles(target)) : undefined
  if (restored?.length === 0 || restored?.some((file) => !file.equals(bytes)))
    throw new Violation('retained data stays', `the partial state of ${name} differs from its folder`)
}

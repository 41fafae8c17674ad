/** `cairn car export|import`: DAGs as CAR files, for archives and other IPFS tools. */
import { open } from 'node:fs/promises'
import { createContent } from '@cairn/backup'
import { CairnError, omitUndefined } from '@cairn/core'
import type { Command } from 'commander'
import { writeAtomically } from '../local/atomic-write.ts'
import { EXIT } from '../output/failure.ts'
import { size } from '../output/format.ts'
import { act, type Program, type Session } from '../session/session.ts'

export function addCar(root: Command, program: Program): void {
  const car = root.command('car').summary('export and import CAR files').helpCommand(false)
  car
    .command('export')
    .argument('<NAME|CID[/PATH]>')
    .summary('export a DAG as a CAR file')
    .option('-o, --output <FILE>', 'output file (default: stdout)')
    .action(act(program, exportCar, { stdoutIsContent: isCarOnStdout }))
  car
    .command('import')
    .argument('<FILE|->')
    .summary('store the contents of a CAR file')
    .option('--no-encrypt', 'store it as it is, although new data is encrypted by default')
    .action(act(program, importCar))
}

export function isCarOnStdout(command: Command): boolean {
  return (command.opts<{ output?: string }>().output ?? '-') === '-'
}

/** Checks `--output`, and returns the function that writes to it. That returns the file, if it is one. */
export function carOutput({ out }: Session, command: Command) {
  const { output = '-' } = command.opts<{ output?: string }>()
  if (output === '-' && out.columns !== undefined) {
    throw new CairnError('BAD_REQUEST', 'refusing to write a CAR file to a terminal', {
      hint: 'write it to a file: -o FILE'
    })
  }
  const onBytes = (done: number): void => out.live.show(() => `exporting: ${size(done)}`)
  return async (chunks: AsyncIterable<Uint8Array>): Promise<{ path: string; size: number } | undefined> => {
    if (output !== '-') return { path: output, size: await writeAtomically(output, chunks, onBytes) }
    for await (const chunk of chunks) await out.bytes(chunk)
    return undefined
  }
}

async function exportCar(session: Session, what: string, command: Command): Promise<void> {
  const { out, signal } = session
  const write = carOutput(session, command)
  const client = await session.client()
  const cid = await client.content.locate(await createContent(session).resolve(what), { signal })
  const file = await write(await client.car.export(cid, { signal }))
  if (file !== undefined) out.result({ cid, ...file }, () => `${file.path}  ${size(file.size)}`)
}

async function importCar(session: Session, path: string, command: Command): Promise<number> {
  const { out, signal } = session
  const file = path === '-' ? undefined : await open(path) // a stream's open error would crash the process
  const source = file?.createReadStream({ highWaterMark: 1024 * 1024 }) ?? out.streams.stdin
  try {
    const encrypt = command.opts().encrypt === false ? false : session.settings.encrypt
    const upload = (await session.client()).car.import(source, { signal, ...omitUndefined({ encrypt }) })
    for await (const { bytes } of upload.progress()) out.live.show(() => `importing: ${size(bytes)}`)
    const { cid, size: bytes, blocks, replicas, wanted } = await upload
    const value = { cid, size: bytes, blocks, replicas, wanted }
    out.result(value, () => `${cid}  ${size(bytes)}  ${replicas}/${wanted} replicas`)
    return replicas < wanted ? EXIT.underReplicated : EXIT.ok
  } finally {
    if (file !== undefined) source.destroy() // closes the file
  }
}

/**
 * CAR imports in a random run. The root is a DAG-CBOR list, which links to a new folder. That of an
 * incremental CAR also links to a stored folder whose blocks it omits, and which the pin must then retain.
 */
import { type Block, carOf, cidOf, encodeDirectory } from '@cairn/blocks'
import { CID } from 'multiformats/cid'
import { createRandom } from '../machine/random.ts'
import type { Content } from '../oracle/census.ts'
import { Violation } from '../oracle/violation.ts'
import type { Files } from '../scenario/host.ts'
import { tryCommand } from './commands.ts'
import { isSaved } from './folders.ts'
import { recordPin } from './pins.ts'
import { type CarImport, FOLDERS } from './steps.ts'
import { mustSucceed, type Writer } from './write.ts'

const FILE_NAMES = ['a', 'b', 'c']
const FILE_BYTES = 4_000
/** A larger folder would not fit a second time in a small quota. */
const BASE_BYTES_MAX = 1024 * 1024
const DAG_CBOR = 0x71

function blocksOfFolder(files: Files): Block[] {
  const leaves = Object.entries(files).map(([name, bytes]) => ({ name, cid: cidOf(bytes), bytes }))
  const bytes = encodeDirectory(leaves.map(({ name, cid }) => ({ name, cid: cid.bytes, size: FILE_BYTES })))
  return [{ cid: cidOf(bytes, { codec: 'dag-pb' }), bytes }, ...leaves]
}

/** Each link is tag 42 on a byte string, which begins with a zero. */
function listOf(links: readonly CID[]): Block {
  const items = links.flatMap(({ bytes }) => [0xd8, 42, 0x58, bytes.length + 1, 0, ...bytes])
  const bytes = Uint8Array.of(0x80 + links.length, ...items)
  return { cid: CID.createV1(DAG_CBOR, cidOf(bytes).multihash), bytes }
}

function storedFolder({ run }: Writer): CID[] {
  const { root, files = {} } = run.oracle.histories.get(FOLDERS[0]!)?.current.content ?? {}
  const bytes = Object.values(files).reduce((sum, { length }) => sum + length, 0)
  return root === undefined || bytes > BASE_BYTES_MAX ? [] : [CID.parse(root)]
}

export async function importCar(writer: Writer, { isIncremental }: CarImport): Promise<void> {
  const { run, host, label } = writer
  const random = createRandom(`${run.sim.world.seed} ${label}`)
  const files = Object.fromEntries(FILE_NAMES.map((name) => [name, random.bytes(FILE_BYTES)]))
  const blocks = blocksOfFolder(files)
  const folder = blocks[0]!.cid
  const root = listOf([folder, ...(isIncremental ? storedFolder(writer) : [])])
  const pieces = await Array.fromAsync(carOf([root.cid], [root, ...blocks]), (piece) => piece.slice())

  const content: Content = { files, root: `${root.cid}` }
  run.oracle.beginUpload({ label, content })
  const { exit, stdout } = await tryCommand(host, 'car import - --no-encrypt --json', Buffer.concat(pieces))
  const { cid, replicas } = isSaved(exit) ? JSON.parse(stdout) : { cid: undefined, replicas: 0 }
  if (cid === undefined && mustSucceed(run))
    throw new Violation('a sound network is available', `a CAR could not be imported: ${stdout}`)
  if (cid === undefined) return
  run.oracle.checkPrinted('car import', content, replicas)
  run.oracle.checkUpload(
    'a CAR',
    { label, content },
    exit === 0 ? run.network.replicas : Math.max(1, replicas)
  )
  recordPin(writer, { content, source: `${folder}` })
}
